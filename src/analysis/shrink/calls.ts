/**
 * Shrinks the calls of a scenario: a workload is written out as the calls that it made, and these become fewer and
 * simpler. Draws are keyed by the ids of calls, so the written calls give the same run as the workload.
 */
import { callMeasures } from '../../faults/calls/measures.ts';
import {
  calledKind,
  clientOf,
  endedKind,
  isFinalCall,
  writtenTimeoutDefaultUs,
  lineOf,
  type CallPlan,
  type MadeCall,
  type Workload,
  type WrittenCall,
} from '../../faults/calls/plan.ts';
import { expanded, writtenInput } from '../../faults/calls/written-values.ts';
import { isObserver } from '../../faults/selector-words.ts';
import type { Finding } from '../../judge/verdict.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import { toHex } from '../../kernel/encoding/bytes.ts';
import { dimensions, readQuantity, writeQuantity } from '../../kernel/text/units.ts';
import { isRecord } from '../../kernel/values/rich-values.ts';
import { sha256Node } from '../../platform/sha256.ts';
import { expectationOfCall } from '../../run/call-tally.ts';
import type { ResolvedScenario } from '../../scenario/resolved.ts';
import { smallestFailingPart } from './delta-debugging.ts';
import { rounderNumber, smallestWhole } from './plain-numbers.ts';
import type { RunNotes } from './run-notes.ts';
import type { Smallest } from './smallest.ts';
import { canBeSaid } from './trials.ts';
import { withCalls } from './without-nodes.ts';

/** A scenario file has room for this many short calls. */
const writtenCallsMax = 2_000;
/** A field with more values than this is no key. */
const groupsMax = 16;

/** The lines of `operate` and of `finally.verify`. */
const listLines = ({ written, ending }: CallPlan): WrittenCall[] => [...written, ...(ending?.verify ?? [])];

/** Replaces the written calls of a scenario, and keeps its workloads. */
export const withWritten = (scenario: ResolvedScenario, written: readonly WrittenCall[]): ResolvedScenario =>
  withCalls(scenario, written, scenario.calls?.workloads ?? []);

/**
 * Tells which scenarios still have the calls without which a failure would say nothing. A read that expects a value
 * also fails without the write before it, and work that no call asks for is never done. For a final call, the run
 * without faults tells which calls its `expect` needs, unless that run fails too.
 */
export function keepsNeededCalls(
  { calls }: ResolvedScenario,
  finding: Finding,
  made: readonly MadeCall[],
  needsFault: boolean,
): (scenario: ResolvedScenario) => boolean {
  if (calls === undefined) return () => true;
  const words = finding.property.split(' ');
  const isLack =
    finding.class === 'stalled' ||
    ['eventually', 'atEnd'].includes(words[0]!) ||
    callMeasures.some(({ name }) => name === words[1]);
  const lines = needsFault ? calls.written : listLines(calls);
  if (!isLack && !lines.some(({ id }) => expectationOfCall(id) === finding.property)) return () => true;
  const earlier = new Set(made.filter(({ atUs }) => atUs <= finding.at).map(({ id }) => id));
  const neededOf = ({ written, workloads }: CallPlan): string =>
    JSON.stringify([written.filter(({ id }) => earlier.has(id)), workloads.map(({ who: _who, ...rest }) => rest)]);
  const needed = neededOf(calls);
  return (scenario) => scenario.calls !== undefined && neededOf(scenario.calls) === needed;
}

/**
 * Tells which runs keep what a property or an `expect` may rely on: clients make one call at a time, the written
 * calls before an expected end are still answered, and a probe fails for the same reason. Undefined for a wrong
 * history, whose rules hold for any calls.
 */
export function likenessOfCalls(
  { calls }: ResolvedScenario,
  finding: Finding,
  found: RunNotes,
): ((notes: RunNotes) => boolean) | undefined {
  if (calls === undefined || finding.timeline !== undefined) return undefined;
  const lines = new Set(listLines(calls).map(({ id }) => id));
  const failed = [...lines].find((id) => expectationOfCall(id) === finding.property);
  const earlier =
    failed === undefined ? [] : [...found.ends].filter(([id, { at }]) => lines.has(lineOf(id)) && at <= finding.at);
  // Final calls are numbered by the nodes that remain, so only the first of a line is known by its id.
  const kept = earlier
    .filter(([id]) => !isFinalCall(id) || lineOf(id) === id)
    .filter(([id, { outcome }]) => outcome === 'answered' || lineOf(id) === failed);
  // Fixed code may answer later, such as after its save. A fault that came sooner would then undo the call.
  const leadsUs = kept.map(([id]) => [id, measureLeadUs(id, found)] as const);
  const wereInTurn = areInTurn(found);
  return (notes) =>
    (notes.probeFailure === undefined || notes.probeFailure === found.probeFailure) &&
    leadsUs.every(([id, leadUs]) => measureLeadUs(id, notes) >= leadUs) &&
    (!wereInTurn || areInTurn(notes)) &&
    kept.every(([id, { outcome }]) => notes.ends.get(id)?.outcome === outcome);
}

/** The time from an ordinary call until the next fault first hits; infinite if none does. */
function measureLeadUs(id: string, { calls, firstHits }: RunNotes): number {
  const { atUs = Infinity } = calls.find((call) => call.id === id) ?? {};
  return Math.min(...[...firstHits.values()].filter((hitUs) => hitUs >= atUs).map((hitUs) => hitUs - atUs));
}

/** Whether each client made its calls in the order of their numbers, and each after the end of the one before. */
function areInTurn({ calls, ends }: RunNotes): boolean {
  const numberOf = (id: string): number => Number(id.split('-')[1]);
  const latest = new Map<string, string>();
  return calls.every(({ id, atUs }) => {
    const before = latest.get(clientOf(id));
    latest.set(clientOf(id), id);
    return before === undefined || (numberOf(before) < numberOf(id) && (ends.get(before)?.at ?? Infinity) < atUs);
  });
}

/** The scenario with the calls that its run made as lines that depend on no other call, and without workloads. */
export function writtenOut(scenario: ResolvedScenario, made: readonly MadeCall[]): ResolvedScenario {
  const lines = new Map(scenario.calls?.written.map((call) => [call.id, call]));
  const written = made
    .filter(({ id }) => lineOf(id) === id)
    .map(({ id, atUs, node, name, input, timeoutUs, retry, isValid }): WrittenCall => {
      const timed = { kind: 'time', atUs } as const;
      const line = lines.get(id);
      const waits =
        line?.trigger.kind === 'record' && line.trigger.record !== calledKind && line.trigger.record !== endedKind;
      return {
        id,
        trigger: waits ? line.trigger : timed,
        who: line !== undefined && (waits || !isObserver(line.who)) ? line.who : { kind: 'nodes', nodes: [node] },
        name,
        input: line?.input ?? writtenInput(input),
        timeoutUs,
        ...(retry && { retry }),
        // Any other expectation would fail as soon as a call before it is removed.
        ...(!isValid && { expect: 'declined' }),
      };
    });
  return withCalls(scenario, written, []);
}

/** Replaces workloads by their calls up to the failure, or else by all of them. */
export async function writeOutCalls(smallest: Smallest, finding: Finding, made: readonly MadeCall[]): Promise<void> {
  const { scenario, trials, shape } = smallest;
  if (scenario.calls === undefined) return;
  for (const calls of [made.filter(({ atUs }) => atUs <= finding.at), made]) {
    const whole = writtenOut(scenario, calls);
    if (calls.length <= writtenCallsMax && (await smallest.offer(whole))) return;
    if (calls.length <= writtenCallsMax || (await trials.ask(whole, shape, { isSayable: true })) !== 'same') continue;
    // A list that no file holds must not become the result, in case time runs out.
    return fewerOf(whole, async (smaller) => {
      if ((smaller.calls?.written.length ?? 0) <= writtenCallsMax) return smallest.offer(smaller);
      return (await trials.ask(smaller, shape, { isSayable: true })) === 'same';
    });
  }
}

/** The pass that removes calls while the scenario still fails. */
export const fewerCalls = (smallest: Smallest): Promise<void> =>
  fewerOf(smallest.scenario, (smaller) => smallest.offer(smaller));

/** Gives each workload that could not be written out fewer calls and clients. */
export async function shortenWorkloads(smallest: Smallest): Promise<void> {
  for (const [place, { clients, calls = Infinity }] of smallest.scenario.calls?.workloads.entries() ?? []) {
    const offer = (change: Partial<Workload>): Promise<boolean> => {
      const { written, workloads } = smallest.scenario.calls!;
      return smallest.offer(
        withCalls(smallest.scenario, written, workloads.with(place, { ...workloads[place]!, ...change })),
      );
    };

    const fewestClients = await smallestWhole(clients, (fewer) => offer({ clients: fewer }));
    const madeCalls = (await smallest.observed()).notes.calls.length;
    await smallestWhole(Math.min(calls, madeCalls), async (fewer) => fewer >= fewestClients && offer({ calls: fewer }));
  }
}

/** Removes the calls of whole keys and operations first, which are spread over the list, and then any others. */
async function fewerOf(whole: ResolvedScenario, fails: (smaller: ResolvedScenario) => Promise<boolean>): Promise<void> {
  let calls = whole.calls?.written ?? [];
  const fields = [...new Set(calls.flatMap(({ input }) => Object.keys(input)))];
  const byField = fields.map((field) => (call: WrittenCall) => JSON.stringify(call.input[field]));
  for (const groupOf of [...byField, (call: WrittenCall) => call.name]) {
    const groups = [...new Set(calls.map(groupOf))];
    if (groups.length > Math.min(groupsMax, calls.length / 4)) continue;
    const all = calls;
    const within = (kept: readonly string[]): WrittenCall[] => all.filter((call) => kept.includes(groupOf(call)));
    calls = within(await smallestFailingPart(groups, (kept) => fails(withWritten(whole, within(kept)))));
  }
  await smallestFailingPart(calls, (kept) => fails(withWritten(whole, kept)));
}

/** Gives each call the default time-out, a rounder moment and a simpler input, where the failure stays. */
export async function simplifyCalls(smallest: Smallest): Promise<void> {
  for (let call of smallest.scenario.calls?.written ?? []) {
    const offer = async (change: Partial<WrittenCall>): Promise<boolean> => {
      const changed = { ...call, ...change };
      const { scenario, registry } = smallest;
      const smaller = withWritten(
        scenario,
        scenario.calls!.written.map((other) => (other.id === call.id ? changed : other)),
      );
      // A property may rely on the values being unique, as those of a workload are.
      const isFit =
        change.input === undefined || (canBeSaid(smaller, registry) && repeatsIn(smaller) <= repeatsIn(scenario));
      const fails = isFit && (await smallest.offer(smaller));
      if (fails) call = changed;
      return fails;
    };
    const { timeoutUs, trigger, who } = call;
    // A longer time-out could delay the final checks beyond the time limit.
    const { ending, endsAfterUs } = smallest.scenario.calls!;
    const mayWaitLonger = ending === undefined || endsAfterUs !== null;
    if (mayWaitLonger && timeoutUs !== writtenTimeoutDefaultUs) await offer({ timeoutUs: writtenTimeoutDefaultUs });
    if (who.kind === 'nodes') {
      await smallestFailingPart(
        who.nodes,
        async (nodes) => nodes.length > 0 && offer({ who: { kind: 'nodes', nodes } }),
      );
    }
    if (trigger.kind === 'time' && trigger.atUs > 0) {
      await rounderNumber(trigger.atUs, (atUs) => offer({ trigger: { kind: 'time', atUs } }), 'down');
    }
    for (let before: WrittenCall | undefined; before !== call;) {
      before = call;
      for (const input of simplerFields(call.input)) {
        if (await offer({ input })) break;
      }
    }
  }
}

/** How many of the texts, bytes and numbers in the inputs equal an earlier one. */
function repeatsIn({ calls }: ResolvedScenario): number {
  const leavesOf = (value: Value): Value[] => {
    if (value instanceof Uint8Array) return [toHex(sha256Node(value))];
    return typeof value === 'object' && value !== null ? Object.values(value).flatMap(leavesOf) : [value];
  };
  const leaves = (calls?.written ?? []).flatMap(({ input }) => leavesOf(expanded(input)));
  return leaves.length - new Set(leaves).size;
}

function* simplerFields(fields: ValueMap): Generator<ValueMap> {
  for (const [key, value] of Object.entries(fields)) {
    const { [key]: _, ...others } = fields;
    yield others;
    for (const simpler of simplerValues(value)) yield { ...fields, [key]: simpler };
  }
}

/** Numbers from 1 that are below `size` and ever nearer to it. */
function* smallerSizes(size: number): Generator<number> {
  for (let less = size - 1; less >= 1; less = Math.floor(less / 2)) yield size - less;
}

/** Each is smaller than the value, so that simplifying ends. */
function* simplerValues(value: Value): Generator<Value> {
  if (typeof value === 'number') {
    if (!Number.isSafeInteger(value)) yield 1;
    else for (const size of smallerSizes(Math.abs(value))) yield size * Math.sign(value);
  } else if (typeof value === 'string') {
    if (value.length > 1) yield* ['x', 'y', 'z'];
    for (const length of smallerSizes(value.length)) yield value.slice(0, length).toWellFormed();
  } else if (Array.isArray(value)) {
    for (const length of smallerSizes(value.length)) yield value.slice(0, length);
    for (const [place, item] of value.entries()) {
      yield value.toSpliced(place, 1);
      for (const simpler of simplerValues(item)) yield value.with(place, simpler);
    }
  } else if (isRecord(value) && value['$repeat'] !== undefined) {
    yield value['$repeat'];
    const bytes = readQuantity(String(value['size']), dimensions.size) ?? Number(value['size']);
    for (const size of smallerSizes(bytes)) yield { ...value, size: writeQuantity(size, dimensions.size) };
  } else if (isRecord(value)) yield* simplerFields(value);
}
