/**
 * Finds the faults that a failure needs, by running its scenario without each fault in turn.
 *
 * A lost message or a dead node causes a failure by its absence, so no chain of steps leads back to it. An adversary
 * counts as a fault.
 */
import { SectionRefused } from '../../authoring/protocols/define.ts';
import { faultWords } from '../../faults/naming.ts';
import { failsTheSameWay, type FailureShape } from '../../judge/failure-shape.ts';
import type { Finding } from '../../judge/verdict.ts';
import { inIdOrder, makeNodeId } from '../../kernel/ids.ts';
import { trialEnd, type TrialEnd, type TrialOptions, type TrialRunner } from '../../run/trial.ts';
import { wrapWords } from '../../run/verdict-of.ts';
import { withoutAttackers, type ResolvedScenario } from '../../scenario/resolved.ts';
import { refusalOfVariants } from '../../scenario/subprocesses/programs.ts';

/** How a run ends without a fault. A vacuous run counts as `passes`, as when another fault no longer hits. */
export type Without = 'passes' | 'fails otherwise' | 'fails by other steps' | 'fails alike';

/**
 * A `spare` fault is not needed. A `replaceable` fault is needed once the spare faults are gone, as when each of two
 * faults suffices.
 */
export type Need = 'needed' | 'replaceable' | 'spare' | 'untested';

export interface FaultNeed {
  readonly id: string;
  readonly words: string;
  readonly need: Need;
  /** How the run ends without this fault; null if that was not tried. */
  readonly without: Without | null;
}

export interface Needs {
  /** In the order of the scenario. */
  readonly faults: readonly FaultNeed[];
  /** Whether a run with only the needed and replaceable faults has failed alike. */
  readonly areEnough: boolean;
  /** Why some reruns were not made; empty if all were made. */
  readonly cut: string;
}

export interface Reruns {
  /** Starts the time limit for reruns, and returns a signal that fires at its end. */
  readonly begin: () => AbortSignal;
  readonly onRun?: (made: number) => void;
}

export interface NeedsRequest extends Pick<TrialOptions, 'registry' | 'files'> {
  readonly scenario: ResolvedScenario;
  readonly trials: TrialRunner;
  readonly signal: AbortSignal;
  /** Without `reruns`, no fault is tested. */
  readonly reruns?: Reruns | undefined;
}

/** `shape` is null unless the finding is the most severe of its run. */
type Failure = { readonly finding: Finding; readonly shape: FailureShape | null };

/** Runs the scenario without some faults; null if the time is over. */
type Rerun = (removed: readonly string[]) => Promise<Without | null>;

const timeOverWords = 'give more --seconds';

/**
 * Tests which faults a failure needs. The `suspects` hit before the failure, and are tested latest first. The remaining
 * faults are first removed all together.
 */
export async function needsOf(request: NeedsRequest, failure: Failure, suspects: readonly string[]): Promise<Needs> {
  const { scenario, files, reruns } = request;
  const words = new Map([
    ...scenario.faults.map((fault) => [fault.id, withWholeRoles(faultWords(fault), scenario)] as const),
    ...scenario.wrap.map((wrap) => [wrap.id, wrapWords(wrap)] as const),
  ]);
  const refusal = scenario.recording === undefined ? refusalOfVariants(files) : 'the run follows a recording';
  const rerun: Rerun =
    reruns === undefined || refusal !== undefined ? () => Promise.resolve(null) : rerunOf(request, reruns, failure);
  const ids = [...new Set([...suspects, ...words.keys()])].filter((id) => words.has(id));
  const outcomeWithout = new Map<string, Without | null>();
  const idle = ids.filter((id) => !suspects.includes(id));
  const areIdleSpare = idle.length > 2 && (await rerun(idle)) === 'fails alike';
  for (const id of ids) outcomeWithout.set(id, areIdleSpare && idle.includes(id) ? 'fails alike' : await rerun([id]));
  const areAllTested = ids.every((id) => outcomeWithout.get(id) !== null);
  // If each of several faults is enough for the failure, the earliest is kept, because the later faults may only have
  // added to damage that was already done.
  const unneeded = [...suspects.toReversed(), ...idle].filter((id) => outcomeWithout.get(id) === 'fails alike');
  const replaceable = areAllTested ? await replaceableAmong(unneeded, rerun) : undefined;
  const faults = Array.from(words, ([id, text]): FaultNeed => {
    const without = outcomeWithout.get(id) ?? null;
    return { id, words: text, need: replaceable?.includes(id) === true ? 'replaceable' : needOf(without), without };
  });
  const areEnough = replaceable !== undefined;
  return { faults, areEnough, cut: areEnough ? '' : (refusal ?? timeOverWords) };
}

/** Abbreviates the lists of all nodes, and of all nodes of a role, in a fault's description. */
function withWholeRoles(words: string, { nodes }: ResolvedScenario): string {
  const roles = Object.entries(nodes).map(([role, indices]) => ({
    name: `every ${role}`,
    ids: indices.map((index) => makeNodeId(role, index)),
  }));
  const lists = [{ name: 'all', ids: roles.flatMap(({ ids }) => ids) }, ...roles].filter(({ ids }) => ids.length > 1);
  return lists.reduce((text, { name, ids }) => text.replaceAll(inIdOrder(ids).join(', '), name), words);
}

function needOf(without: Without | null): Need {
  if (without === null) return 'untested';
  return without === 'fails alike' ? 'spare' : 'needed';
}

/**
 * Each of the `unneeded` faults can be removed alone. Returns the faults that must stay when as many as possible are
 * removed together, or undefined if the time is up.
 */
async function replaceableAmong(unneeded: readonly string[], rerun: Rerun): Promise<string[] | undefined> {
  if (unneeded.length < 2) return [];
  const removed: string[] = [];
  const groups = [unneeded];
  for (let group = groups.pop(); group !== undefined; group = groups.pop()) {
    const end = await rerun([...removed, ...group]);
    if (end === null) return undefined;
    const half = group.length >> 1;
    if (end === 'fails alike') removed.push(...group);
    else if (half > 0) groups.push(group.slice(0, half), group.slice(half));
  }
  return unneeded.filter((id) => !removed.includes(id));
}

function rerunOf(request: NeedsRequest, { begin, onRun }: Reruns, failure: Failure): Rerun {
  const { scenario, registry, files, trials } = request;
  const timeOver = begin();
  let made = 0;
  return async (removed) => {
    // A short run never yields to the event loop, which has to fire the signals.
    await new Promise((done) => setImmediate(done));
    const signal = AbortSignal.any([request.signal, timeOver]);
    if (signal.aborted) return null;
    const stays = ({ id }: { readonly id: string }): boolean => !removed.includes(id);
    const wrap = withoutAttackers(scenario.wrap, (entry) => !stays(entry));
    const smaller = { ...scenario, faults: scenario.faults.filter(stays), wrap };
    try {
      const execution = await trials.execute(smaller, { registry, files, signal, quick: true });
      if (signal.aborted) return null;
      onRun?.((made += 1));
      return compareWithFailure(trialEnd(execution), failure);
    } catch (error) {
      if (error instanceof SectionRefused) return 'fails otherwise';
      throw error;
    }
  };
}

function compareWithFailure({ verdict, findings, shape }: TrialEnd, { finding, shape: wanted }: Failure): Without {
  const place = findings.findIndex(
    (candidate) => candidate.class === finding.class && candidate.property === finding.property,
  );
  if (place < 0) return verdict === 'pass' || verdict === 'vacuous' ? 'passes' : 'fails otherwise';
  // Only the first finding of a run has a shape.
  if (place > 0 || shape === null || wanted === null) return 'fails alike';
  if (failsTheSameWay(shape, wanted)) return 'fails alike';
  return finding.property === '' ? 'fails otherwise' : 'fails by other steps';
}
