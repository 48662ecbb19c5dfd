/** Counts the exits of programs that have a restart policy, and reports crash loops. It reads only observations. */
import type { NodeSpecification } from '../../host/node.ts';
import type { ExitCounts, ExitJudge } from '../../judge/tally.ts';
import type { Finding } from '../../judge/verdict.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { observing, type Observation } from '../../kernel/properties.ts';
import { counted } from '../../kernel/text/plain-words.ts';
import { microsPerSecond, type Micros } from '../../kernel/time.ts';
import type { RestartPolicy } from '../../kernel/user-code/program-chart.ts';
import { withoutColours } from '../../kernel/user-code/program-lines.ts';
import type { WorldData } from '../../kernel/verdicts/world-kinds.ts';
import { programLimits } from '../limits.ts';
import { crashKind, exitKind, logKind } from '../protocol.ts';
import { loopFailuresMin, startedUs } from './policy.ts';

const property = 'no program is in a crash loop';
const earlyExitError =
  'the program exited with code 0 within a second; for a job that ends, write `restart: on-failure`';
const { isKind } = observing<{}>();

/** The end of a process that its policy has dealt with. */
type Exit = WorldData['world-restart-decided'] & {
  readonly seen: Observation;
  readonly error: string;
  readonly lastLines: readonly string[];
};

interface Supervised {
  readonly policy: RestartPolicy;
  crashes: number;
  restarts: number;
  /** Whether a process has ever answered a call, finished its job, or run for long enough to count as started. */
  hasComeUp: boolean;
  /** When the running process started; undefined while none runs. */
  startUs: Micros | undefined;
  /** The end of the latest process's log. */
  lastLines: readonly string[];
  /** Whether the latest exit was a crash, and not one with the code 0. */
  hasCrashed: boolean;
  /** The error of the latest crash. */
  lastError: string;
  /** The latest exit, unless a later process has got past it. */
  exit: Exit | undefined;
}

const firstLine = (text: string): string => text.split('\n', 1)[0]!;
const seconds = (us: Micros): string => `${(us / microsPerSecond).toFixed(1)} s`;

function describeExit({ error, lastLines }: Exit): string {
  return lastLines.length === 0 ? error : [`${error}\nit printed last:`, ...lastLines].join('\n    ');
}

/** Loops are one failure if their errors have the same type, code and place. The rest of an error often holds data. */
function reportLoop(exit: Exit): Finding {
  const { at, node, role, sequence } = exit.seen;
  const type = /^uncaught (\w*Error)\b/u.exec(exit.error)?.[1];
  const place = / at \S+:\d+:\d+$/u.exec(firstLine(exit.error))?.[0] ?? '';
  const code = /\bE(?!RROR\b)[A-Z_]{4,}\b/u.exec(describeExit(exit))?.[0];
  const way = type === undefined ? 'exiting' : `crashing with ${type}`;
  const signature = `${role} keeps ${way}${code === undefined ? '' : ` (${code})`}${place}`;
  const count = `${exit.failures} times in ${seconds(exit.failingUs)} while no fault was in force`;
  const message = `${signature}: ${count}, last by: ${describeExit(exit)}`;
  return { class: 'crash', property, at, node, event: sequence, message, facts: [], signature };
}

/** The judge of one run. */
export class ExitTally implements ExitJudge {
  readonly loops: Finding[] = [];
  readonly #nodes = new Map<NodeId, Supervised>();

  constructor(nodes: readonly NodeSpecification[]) {
    for (const { id, role } of nodes) {
      if (role.restartPolicy === undefined) continue;
      const unstarted = { crashes: 0, restarts: 0, hasComeUp: false, startUs: 0, exit: undefined };
      this.#nodes.set(id, {
        ...unstarted,
        policy: role.restartPolicy,
        lastLines: [],
        hasCrashed: false,
        lastError: '',
      });
    }
  }

  observe(observation: Observation): void {
    const { kind, at, data } = observation;
    const node = this.#nodes.get(observation.node);
    if (node === undefined) return;

    if (kind === logKind) {
      node.lastLines = [...node.lastLines, withoutColours(String(data['line']))].slice(-programLimits.crashLinesMax);
    } else if (kind === crashKind) {
      node.crashes += 1;
      node.hasCrashed = true;
      node.lastError = String(data['error']);
    } else if (kind === exitKind) {
      node.hasCrashed = false;
      node.hasComeUp ||= !node.policy.isAlways;
      node.exit = undefined;
    } else if (kind === 'world-operation-ended') {
      node.hasComeUp ||= data['outcome'] === 'answered';
    } else if (kind === 'world-restored') {
      node.startUs = at;
      node.lastLines = [];
    } else if (kind === 'world-killed' || kind === 'world-left') {
      if (data['how'] === 'exit') node.restarts += 1;
      noteStop(node, at);
    } else if (isKind(observation, 'world-restart-decided')) {
      const error = node.hasCrashed ? node.lastError : earlyExitError;
      node.exit = { ...observation.data, seen: observation, error, lastLines: node.lastLines };
      node.startUs = undefined;
      this.#judgeExit(node, node.exit);
    }
  }

  #judgeExit(node: Supervised, exit: Exit): void {
    node.hasComeUp ||= exit.ranUs >= startedUs;
    if (exit.backOffUs === null) this.loops.push(reportLoop(exit));
    // A job that has done its work is not failing.
    if (!node.hasCrashed && exit.ranUs >= startedUs) node.exit = undefined;
  }

  judgeEnd(at: Micros, event: number, isQuiet: boolean): Finding[] {
    const findings = [...this.#nodes].flatMap(([id, node]): Finding[] => {
      noteStop(node, isQuiet ? Infinity : at);
      const { exit, policy, hasComeUp } = node;
      if (exit === undefined || exit.backOffUs === null) return [];
      if (exit.failures >= loopFailuresMin && exit.failingUs >= policy.loopAtEndUs) return [reportLoop(exit)];
      // A fault explains the exit, or it is the only one.
      if (hasComeUp && (exit.failures === 0 || node.crashes === 1)) return [];

      const state = hasComeUp ? 'was still failing' : `had not come up after ${counted(node.restarts, 'restart')}`;
      const advice = 'to tell whether it recovers, give the run more time without faults';
      const message = `${id} ${state} when the run ended (${advice}): ${firstLine(exit.error)}`;
      return [{ class: 'vacuous', property, at, node: id, event, message, facts: [] }];
    });

    // A hunt counts the runs that have a vacuous finding of this name, so each run has at most one.
    const loops = findings.filter((finding) => finding.class === 'crash');
    return loops.length > 0 ? loops : findings.slice(0, 1);
  }

  count(): ExitCounts[] {
    return [...this.#nodes]
      .filter(([, { crashes, restarts }]) => crashes + restarts > 0)
      .map(([node, { crashes, restarts, lastError, exit }]) => ({
        node,
        crashes,
        restarts,
        lastError: firstLine(lastError),
        isFailing: exit !== undefined,
      }));
  }
}

/** A fault or the end of the run stops a node. A process that has run longer than the failing ones has recovered. */
function noteStop(node: Supervised, atUs: Micros): void {
  const { ranUs = 0, failures = 0 } = node.exit ?? {};
  const neededUs = failures > 1 ? ranUs : Math.min(ranUs, startedUs);
  if (node.startUs !== undefined && atUs - node.startUs > neededUs) {
    node.hasComeUp = true;
    node.exit = undefined;
  }
  node.startUs = undefined;
}
