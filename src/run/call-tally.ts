/** Counts the calls of a run in any world, and judges what the scenario expects of them. */
import { quantile } from 'd3-array';
import type { RoleDefinition } from '../authoring/actors/role-definition.ts';
import { isClientError, isRateLimited, readStatus } from '../authoring/protocols/http-callers.ts';
import { unroutedWords } from '../authoring/protocols/http-calls.ts';
import {
  calledKind,
  clientOf,
  clientsOf,
  endedKind,
  expectsAnswer,
  isFinalCall,
  lineOf,
  operationsOf,
  type CallEnd,
  type CallPlan,
  type ExpectedEnd,
  type WrittenCall,
} from '../faults/calls/plan.ts';
import { isObserver } from '../faults/selector-words.ts';
import type { Judgement } from '../judge/evaluate.ts';
import { valueText } from '../judge/first-difference.ts';
import type { Finding } from '../judge/verdict.ts';
import { factOf, observing, type Observation } from '../kernel/properties.ts';
import { abridged, printable } from '../kernel/text/plain-words.ts';
import { microsPerMs, type Micros } from '../kernel/time.ts';
import type { WorldData } from '../kernel/verdicts/world-kinds.ts';
import type { ResolvedScenario } from '../scenario/resolved.ts';

export type CallCounts = WorldData['world-operations-counted'];

const { isKind } = observing<WorldData>();

/** The name under which a call's `expect` fails. */
export const expectationOfCall = (id: string): string => `the call ${id} ends as expected`;

function expectedWords(expected: ExpectedEnd): string {
  if (typeof expected === 'string') return expected;
  return 'result' in expected ? `answered with ${valueText(expected.result)}` : `declined for "${expected.declined}"`;
}

function endWords({ outcome, result, reason = '', detail }: CallEnd): string {
  if (outcome === 'answered') return `answered with ${valueText(result)}`;
  const said = detail === undefined ? '' : `: ${detail}`;
  return `${outcome === 'declined' ? outcome : 'left open'} (${abridged(reason, 200)}${said})`;
}

/** An operation is out of service once this many calls in a row have failed. */
const outageCallsMin = 3;

/** Later refusals often follow from the first ones. */
const refusalsMax = 3;

export class CallTally {
  /** The first written calls without `expect` that a running node refused, or answered without effect, in words. */
  readonly #refusals: Set<string> = new Set();
  /** The calls that did not end as expected. */
  readonly broken: Finding[] = [];
  readonly #written: ReadonlyMap<string, WrittenCall>;
  /** By client, the group of calls of which one has to be answered. */
  readonly #groups = new Map<string, string>();
  /** The groups without an answer, with the end of their latest call. */
  readonly #unanswered = new Map<string, CallEnd | undefined>();
  readonly #roles: ReadonlyMap<string, RoleDefinition> | undefined;
  readonly #unmade: Set<string>;
  /** The written calls that have ended. */
  readonly #endedLines = new Set<string>();
  /** The operations that were answered, or are known to fail without faults. */
  readonly #answeredNames: Set<string>;
  /** By operation, a call that a program did not seem to know. */
  readonly #unrouted = new Map<string, CallEnd>();
  /** By `NODE OPERATION`, the calls in a row that were not served, with the last of them. */
  readonly #unserved = new Map<string, { readonly node: string; readonly end: CallEnd; readonly times: number }>();
  /** The operations that need not work after the faults. */
  readonly #ignored: readonly string[];
  readonly #openSince = new Map<string, Micros>();
  readonly #latenciesUs: Micros[] = [];
  /** Whether the scenario has final checks that the run has not reached the end of. */
  #isUnverified: boolean;
  readonly #hasEnding: boolean;
  #hasUnreadKeys = false;
  /** By operation, the latest drawn call that a program has answered with a status of failure. */
  readonly #latestErrors = new Map<string, CallEnd>();
  #calls = 0;
  #declined = 0;

  constructor(
    { written: ordinary, workloads, ending }: CallPlan,
    expect: ResolvedScenario['expect'],
    roles?: ReadonlyMap<string, RoleDefinition>,
  ) {
    this.#roles = roles;
    const written = [...ordinary, ...(ending?.verify ?? [])];
    this.#answeredNames = new Set(ending?.baseline?.fails);
    this.#ignored = [...(ending?.baseline?.fails ?? []), ...(ending?.probes?.ignore ?? [])];
    this.#hasEnding = ending !== undefined;
    this.#isUnverified = ending !== undefined;
    this.#written = new Map(written.map((call) => [call.id, call]));
    this.#unmade = new Set(this.#written.keys());
    for (const { name, workload } of clientsOf(workloads)) {
      // A kill may end such a workload within its first calls. The probes then have to be answered.
      if (workloads[workload]!.untilStop === true && ending?.probes !== undefined) continue;
      this.#groups.set(name, workloads.length === 1 ? 'the workload' : `workload ${workload + 1}`);
    }
    const mustHappen =
      expect.some(({ kind }) => kind !== 'always') || written.some((call) => call.expect !== undefined);
    if (!mustHappen && workloads.length === 0) {
      for (const { id } of written) this.#groups.set(clientOf(id), 'the scenario');
    }
    for (const group of this.#groups.values()) this.#unanswered.set(group, undefined);
  }

  observe(observation: Observation): void {
    if (isKind(observation, 'world-verified')) {
      this.#isUnverified = false;
      this.#hasUnreadKeys = observation.data.isIncomplete === true;
    }
    if (isKind(observation, calledKind)) {
      this.#calls += 1;
      this.#openSince.set(observation.data.call, observation.at);
      this.#unmade.delete(observation.data.call);
    } else if (isKind(observation, endedKind)) this.#ended(observation, observation.data);
  }

  #ended(observation: Observation, end: CallEnd): void {
    const { at, node, sequence } = observation;
    const line = lineOf(end.call);
    const group = this.#groups.get(clientOf(line)) ?? '';
    if (end.outcome === 'answered') {
      this.#latenciesUs.push(at - (this.#openSince.get(end.call) ?? at));
      this.#unanswered.delete(group);
      this.#answeredNames.add(end.name);
    }
    this.#noteService(node, end);
    if (end.outcome === 'declined') this.#declined += 1;
    if (this.#unanswered.has(group)) this.#unanswered.set(group, end);
    this.#openSince.delete(end.call);
    if (this.#written.has(line)) this.#endedLines.add(line);
    const expected = this.#written.get(line)?.expect;
    if (expected === undefined && end.reason?.endsWith(unroutedWords) === true) this.#unrouted.set(end.name, end);
    if (expected === undefined && this.#written.has(line)) this.#noteRefusal(observation, end);
    else if (expected === undefined && readStatus(end.reason) > 0) this.#latestErrors.set(end.name, end);
    if (end.isUnexpected !== true || expected === undefined) return;
    const happened = printable(`${end.name} was ${endWords(end)}`);
    const message = `${happened}, and had to be ${printable(expectedWords(expected))}`;
    const facts = [factOf(observation, happened)];
    this.broken.push({ class: 'fail', property: expectationOfCall(line), at, node, event: sequence, message, facts });
  }

  #noteRefusal({ node, role }: Observation, end: CallEnd): void {
    if (end.reason === 'nodeDown' || this.#refusals.size >= refusalsMax) return;
    const definition = this.#roles?.get(role);
    const why = definition && operationsOf(definition)[end.name]?.whyEmpty;
    const isEmpty = Array.isArray(end.result) && end.result.length === 0;
    if (isEmpty && why !== undefined) this.#refusals.add(`${end.name} at ${node} had no effect: ${why}.`);
    if (end.outcome === 'declined') this.#refusals.add(printable(`${end.name} at ${node} was ${endWords(end)}.`));
  }

  /** Why written calls without `expect` were declined, and why some operations of a workload never worked. */
  listRefusals(): string[] {
    const failing = [...this.#latestErrors.values()].filter(({ name }) => !this.#answeredNames.has(name));
    const lines = failing.map((end) => printable(`${end.name} never worked: its last call was ${endWords(end)}.`));
    return [...this.#refusals, ...lines.slice(0, refusalsMax)];
  }

  #noteService(node: string, end: CallEnd): void {
    const { name, outcome, reason } = end;
    const key = `${node} ${name}`;
    const isSound =
      outcome === 'answered' || reason === 'nodeDown' || (isClientError(reason) && !isRateLimited(reason));
    if (isSound) this.#unserved.delete(key);
    else this.#unserved.set(key, { node, end, times: (this.#unserved.get(key)?.times ?? 0) + 1 });
  }

  /** Words on an operation that one of these nodes kept failing until the end; undefined if there is none. */
  findOutage(isService: (node: string) => boolean): string | undefined {
    const outage = [...this.#unserved.values()].find(
      ({ node, end, times }) =>
        isService(node) &&
        times >= outageCallsMin &&
        !this.#ignored.includes(end.name) &&
        (isFinalCall(end.call) || !this.#hasEnding),
    );
    return outage && printable(`the last ${outage.end.name} at ${outage.node} was ${endWords(outage.end)}`);
  }

  counts(): CallCounts {
    const answered = this.#latenciesUs.length;
    const quantileMs = (share: number): number => Math.round(quantile(this.#latenciesUs, share)!) / microsPerMs;
    const counts = { answered, declined: this.#declined, open: this.#calls - answered - this.#declined };
    return answered === 0 ? counts : { ...counts, medianMs: quantileMs(0.5), p99Ms: quantileMs(0.99) };
  }

  /** The expectations of the calls that have yet to be answered. */
  listPending(): string[] {
    const needsAnswer = (call: WrittenCall): boolean => call.expect !== undefined && expectsAnswer(call);
    const pending = [...this.#written.values()].filter((call) => needsAnswer(call) && !this.#endedLines.has(call.id));
    return pending.map(({ id }) => expectationOfCall(id));
  }

  /** Whether the `expect` of each call was judged. A complete run also judges the calls that are still open. */
  listJudgements(isComplete: boolean): Judgement[] {
    const expecting = [...this.#written.values()].filter(({ expect }) => expect !== undefined);
    return expecting.map(({ id }) => {
      const isJudged = this.#endedLines.has(id) || (isComplete && !this.#unmade.has(id));
      return { kind: 'call', name: expectationOfCall(id), isRequired: true, isJudged, because: '' };
    });
  }

  #whyUnmade({ id, who, trigger }: WrittenCall): { readonly property: string; readonly message: string } {
    const property = `the call ${id} is made`;
    if (isFinalCall(id) && !this.#isUnverified) {
      return { property, message: 'it was never made: it selects no living node' };
    }
    const previous = trigger.kind === 'record' && trigger.record === endedKind ? String(trigger.where['call']) : '';
    if (this.#unmade.has(previous) || this.#openSince.has(previous)) {
      return { property, message: `it was never made: it follows ${previous}, which did not end` };
    }
    if (who.kind !== 'state' || isObserver(who)) {
      return { property, message: 'it was never made: its moment did not come' };
    }
    const selector = `{ ${who.role}: ${who.state} }`;
    const doubt = trigger.kind === 'time' || this.#written.has(previous) ? '' : ', or its moment did not come';
    return {
      property: `a node matches ${selector} for the call ${id}`,
      message: `it was never made: ${selector} matched no node before the call's \`timeout\` or the end of the run${doubt}`,
    };
  }

  /** What had to happen and did not, in a run that reached its end. */
  missing(at: Micros, event: number): Finding[] {
    const findings: Finding[] = [];
    const add = (verdict: Finding['class'], property: string, message: string): void =>
      void findings.push({ class: verdict, property, at, node: '', event, message: printable(message), facts: [] });
    for (const line of new Set([...this.#openSince.keys()].map(lineOf))) {
      const { expect = 'unknown' } = this.#written.get(line) ?? {};
      if (expect !== 'unknown') add('stalled', expectationOfCall(line), 'it was still open when the run ended');
    }
    if (this.#isUnverified) {
      add('vacuous', 'the final checks are made', 'the run ended before them: raise its `limits`');
    }
    if (this.#hasUnreadKeys) {
      add('vacuous', 'every key gets a final read', 'there are too many: use fewer keys, or write `finally.verify`');
    }
    for (const id of this.#unmade) {
      const { property, message } = this.#whyUnmade(this.#written.get(id)!);
      add('vacuous', property, message);
    }
    for (const [group, end] of this.#unanswered) {
      // The findings above say why no written call was made.
      if (group === 'the scenario' && this.#calls === 0) continue;
      const last = end === undefined ? '' : `: the last one, ${end.name}, was ${endWords(end)}`;
      add('vacuous', `a call of ${group} is answered`, `no call was answered${last}`);
    }
    for (const [name, end] of this.#unrouted) {
      if (this.#answeredNames.has(name)) continue;
      const advice = 'correct its `request`, or list that status under `declined`';
      add('vacuous', `a call of ${name} is answered`, `none was, and one was ${endWords(end)}: ${advice}`);
    }
    return findings;
  }
}
