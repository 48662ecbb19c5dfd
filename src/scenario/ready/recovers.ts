/**
 * `eventually: recovers`. Once the faults are over and the system has settled, all of these must hold:
 *
 * - no node ignores a final call, or keeps answering it with a server error;
 * - every probe succeeds (faults/calls/probes.ts makes them);
 * - the observations under `progress` are made again;
 * - the nodes whose role `concludes` finish.
 */
import * as Schema from 'effect/Schema';
import { isLoginFailure, isRateLimited, readStatus } from '../../authoring/protocols/http-callers.ts';
import { withErrorAsDecline } from '../../faults/calls/expected-ends.ts';
import { expectsAnswer, isFinalCall, isProbe, lineOf, operationsOf } from '../../faults/calls/plan.ts';
import { valueText } from '../../judge/first-difference.ts';
import { present } from '../../kernel/assert.ts';
import { parseNodeId, type NodeId } from '../../kernel/ids.ts';
import {
  factOf,
  irrelevant,
  observing,
  satisfied,
  type Fact,
  type Observation,
  type PropertyOutcome,
  type Property,
} from '../../kernel/properties.ts';
import { abridged, printable } from '../../kernel/text/plain-words.ts';
import { UserMistake } from '../../kernel/user-code/user-calls.ts';
import { isWorldKind, type WorldData } from '../../kernel/verdicts/world-kinds.ts';
import { RecoversOptions, type ReadyRequest } from '../properties/ready-properties.ts';
import { isObservable } from '../registry.ts';
import { versionsOf } from '../roles/role-versions.ts';

type Options = typeof RecoversOptions.Type;

/** An observation that is still awaited from a node, or from any node if `node` is empty. */
type Awaited = { readonly node: NodeId; readonly kind: string };

type FailedCall = {
  readonly name: string;
  readonly reason: string;
  readonly hasResponded: boolean;
  readonly fact: Readonly<Fact>;
};

type State = {
  awaited: Awaited[];
  /** The open final call or probe, as in `put({"key":"a"})`. */
  callText: string;
  /** The latest final call or probe that was not answered. */
  lastFailure: FailedCall | null;
  /** The operations that some node has answered at some time. */
  answeredNames: string[];
  /** By line and node, the final calls whose last try got no response. */
  ignoredCalls: Record<string, FailedCall>;
  /** The operations that have had an answer other than the status 404. */
  foundNames: string[];
  /** By operation, whether a rate limit has refused all of its probes. */
  isLimited: Record<string, boolean>;
  /** By `NODE OPERATION`, the last final call or probe if all had the status 404, and else null. */
  absences: Record<string, { readonly name: string; readonly fact: Readonly<Fact> } | null>;
  hasFaults: boolean;
  /** Whether a probe was answered, or an awaited observation was made. */
  hasWorked: boolean;
  /** The kinds under `progress` that no node has observed in the whole run. */
  unseenKinds: string[];
  /** The nodes that a fault has told to leave. Their end is no finished work. */
  leaving: NodeId[];
  /** When the last node of a role that `concludes` finished. */
  finished: 'never' | 'before the checks' | 'later';
  isProbed: boolean;
};

const { isKind } = observing<WorldData>();

/** A `stall` gives the verdict `stalled`, and a `failure` the verdict `fail`. */
const stall = (because: string): PropertyOutcome => ({ applies: true, holds: false, because });
const failure = (because: string): PropertyOutcome => ({ ...stall(because), expired: true, facts: [] });
const failureAt = (fact: Fact, because: string): PropertyOutcome => ({
  ...failure(because),
  facts: [fact],
  failedAt: fact,
});

const kindsOf = ({ progress = {} }: Options): string[] =>
  typeof progress === 'string' ? [progress] : Object.values(progress);

/** Makes the property. Throws `UserMistake` if nothing in the scenario could show a recovery. */
export function makeProperty(request: ReadyRequest): Property<State> {
  const options = Schema.decodeUnknownSync(RecoversOptions)(request.options);
  const roles = [...request.vocabulary.roles.values()].filter(({ name }) => request.scenario.nodes[name]?.length);
  const concluding = new Set(roles.filter(({ concludes }) => concludes === true).map(({ name }) => name));
  const mayStayOpen =
    request.scenario.calls?.ending?.verify?.filter((line) => !expectsAnswer(line) || line.until === 'unknown') ?? [];
  const { works = [], lists = [], fails = [], declines = [] } = request.scenario.calls?.ending?.baseline ?? {};
  const excused = [...(options.ignore ?? []), ...fails, ...mayStayOpen.map(({ name }) => name)];
  const requiredLists = lists.filter((name) => !excused.includes(name));
  checkOptions(options, request);
  if (concluding.size === 0) checkEvidence(options, request);

  return {
    name: request.name,
    kind: 'eventually',
    watches: [
      'world-settled',
      'world-operation-called',
      'world-operation-ended',
      'world-fault-hit',
      'world-left',
      'world-probed',
      'world-run-ended',
      ...kindsOf(options),
    ],
    start: () => ({
      awaited: [],
      callText: '',
      lastFailure: null,
      answeredNames: [...works],
      foundNames: [],
      isLimited: {},
      absences: {},
      hasFaults: false,
      ignoredCalls: {},
      hasWorked: false,
      unseenKinds: kindsOf(options),
      leaving: [],
      finished: 'never',
      isProbed: false,
    }),
    observe(state, observation) {
      state.hasFaults ||= observation.kind === 'world-fault-hit';
      if (isKind(observation, 'world-probed')) {
        for (const name of declines) delete state.isLimited[name];
        return (
          judgeProbes(state, observation.data) ?? judgeLists(state, requiredLists) ?? judgeResponses(state, excused)
        );
      }
      if (isKind(observation, 'world-run-ended')) return judgeEnd(state, observation.data, concluding.size > 0);

      if (isKind(observation, 'world-settled')) state.awaited = listAwaited(options, observation.data.living);
      else if (isKind(observation, 'world-operation-called')) noteCall(state, observation.data);
      else if (isKind(observation, 'world-operation-ended')) noteCallEnd(state, observation, observation.data);
      else if (!isWorldKind(observation.kind)) noteProgress(state, observation);
      else if (concluding.has(observation.role)) noteDeparture(state, observation);
      return irrelevant;
    },
  };
}

function checkOptions(options: Options, { scenario, vocabulary }: ReadyRequest): void {
  const roles = Object.keys(scenario.nodes);
  const operations = roles
    .flatMap((role) => versionsOf(vocabulary, role))
    .flatMap((role) => Object.keys(operationsOf(role)));
  const refuseUnknown = (what: string, given: readonly string[], known: readonly string[]): void => {
    const unknown = given.find((name) => !known.includes(name));
    if (unknown === undefined) return;
    throw new UserMistake(
      `unknown ${what} "${unknown}" under \`with\`: this scenario has ${known.join(', ') || 'none'}`,
    );
  };

  refuseUnknown('operation', options.ignore ?? [], operations);
  const stranger = Object.values(scenario.calls?.ending?.baseline ?? {})
    .flat()
    .find((name) => !operations.includes(name));
  if (stranger !== undefined) {
    throw new UserMistake(`unknown operation "${stranger}" under finally.baseline: remove it`);
  }
  if (typeof options.progress === 'object') refuseUnknown('role', Object.keys(options.progress), roles);
  const unobservable = kindsOf(options).filter((kind) => !isObservable(vocabulary, kind));
  refuseUnknown('observation', unobservable, [...vocabulary.records.keys()]);
}

function checkEvidence(options: Options, { name, scenario }: ReadyRequest): void {
  const { written = [], workloads = [] } = scenario.calls ?? {};
  if (kindsOf(options).length > 0 || workloads.length > 0 || written.some(expectsAnswer)) return;
  throw new UserMistake(
    `nothing here can show that the system ${name}: add a \`workload\`, or name what working nodes observe, as in ` +
      '`with: { progress: { ROLE: OBSERVATION } }`',
  );
}

function listAwaited({ progress = {} }: Options, living: readonly NodeId[]): Awaited[] {
  if (typeof progress === 'string') return [{ node: '', kind: progress }];
  return Object.entries(progress).flatMap(([role, kind]) =>
    living.filter((node) => parseNodeId(node)?.role === role).map((node) => ({ node, kind })),
  );
}

function noteDeparture(state: State, { node, kind, data }: Observation): void {
  if (kind === 'world-fault-hit') {
    if (data['what'] === 'leave') state.leaving.push(node);
  } else if (state.leaving.includes(node)) {
    state.leaving = state.leaving.filter((other) => other !== node);
  } else {
    state.finished = state.isProbed ? 'later' : 'before the checks';
  }
}

function noteProgress(state: State, { node, kind }: Observation): void {
  state.unseenKinds = state.unseenKinds.filter((other) => other !== kind);
  const index = state.awaited.findIndex((one) => one.kind === kind && (one.node === '' || one.node === node));
  if (index < 0) return;
  state.awaited.splice(index, 1);
  state.hasWorked = true;
}

function noteCall(state: State, { call, name, input }: WorldData['world-operation-called']): void {
  if (isFinalCall(call)) state.callText = `${name}(${valueText(input)})`;
}

function noteCallEnd(state: State, observation: Observation, end: WorldData['world-operation-ended']): void {
  const { call, name, outcome, reason = '' } = withErrorAsDecline(end);
  const lineAtNode = `${lineOf(call)} ${observation.node}`;
  delete state.ignoredCalls[lineAtNode];
  if (outcome === 'answered' && !state.answeredNames.includes(name)) state.answeredNames.push(name);
  if (outcome === 'answered' && !end.isAbsent && !state.foundNames.includes(name)) state.foundNames.push(name);
  if (outcome === 'answered' && isFinalCall(call)) noteAbsence(state, observation, end);
  if (isProbe(call)) state.isLimited[name] = isRateLimited(reason) && state.isLimited[name] !== false;
  if (outcome === 'answered' || !isFinalCall(call)) return;
  const isDeclined = outcome === 'declined';
  const why = `(${abridged(reason, 200)})${end.detail === undefined ? '' : `: ${end.detail}`}`;
  const words = printable(`${state.callText} was ${isDeclined ? 'declined' : 'left open'} ${why}`);

  // The client of a program that does not listen declines the call itself.
  const hasResponded = isDeclined && !reason.startsWith('ECONNREFUSED');
  state.lastFailure = { name, reason, hasResponded, fact: factOf(observation, words) };
  if (!hasResponded && !isProbe(call)) state.ignoredCalls[lineAtNode] = state.lastFailure;
}

function noteAbsence(
  state: State,
  observation: Observation,
  { name, isAbsent }: WorldData['world-operation-ended'],
): void {
  const key = `${observation.node} ${name}`;
  const staysAbsent = isAbsent === true && state.absences[key] !== null;
  state.absences[key] = staysAbsent ? { name, fact: factOf(observation, `${name} got the status 404`) } : null;
}

/** Fails if every final call and probe of one of the baseline's `lists` got the status 404 at some node. */
function judgeLists({ absences }: State, lists: readonly string[]): PropertyOutcome | undefined {
  const lost = Object.keys(absences)
    .sort()
    .map((key) => absences[key])
    .find((one) => one && lists.includes(one.name));
  if (!lost) return undefined;
  return failureAt(
    lost.fact,
    `${lost.fact.node} does not serve ${lost.name} after the faults: it keeps giving status 404`,
  );
}

/**
 * An operation that no node ever answered is excused, because it may wait on purpose, as a long poll does. A server
 * error after a fault is no such wait.
 */
function judgeResponses(
  { ignoredCalls, answeredNames, hasFaults }: State,
  excused: readonly string[],
): PropertyOutcome {
  const [ignored] = Object.values(ignoredCalls)
    .filter(({ name, reason }) => answeredNames.includes(name) || (hasFaults && readStatus(reason) >= 500))
    .filter(({ name }) => !excused.includes(name))
    .sort((a, b) => a.fact.at - b.fact.at);
  if (ignored === undefined) return irrelevant;
  const { name, reason, fact } = ignored;
  const status = readStatus(reason) === 0 ? '' : `: it keeps giving status ${readStatus(reason)}`;
  return failureAt(fact, `${fact.node} does not answer a final ${name} after the faults${status}`);
}

function judgeProbes(
  state: State,
  { answered, failed, unserved }: WorldData['world-probed'],
): PropertyOutcome | undefined {
  state.isProbed = true;
  state.hasWorked ||= answered.length > 0;
  if (failed === undefined) return undefined;

  const { name, reason, hasResponded, fact } = present(state.lastFailure ?? undefined, 'the probe that failed');
  const when = unserved === undefined || state.hasFaults ? 'after the faults' : 'even without faults';
  if (isLoginFailure(reason)) return failureAt(fact, `a caller cannot log in at ${fact.node} ${when}: ${reason}`);

  const option = answered.includes(name) ? 'declines: [REASON]' : `ignore: [${name}]`;
  const advice = hasResponded ? `; if a sound node may decline that input, add \`with: { ${option} }\`` : '';
  const because = `${fact.node} does not serve ${name} ${when}: ${failed.tries} tries failed${advice}`;
  return failureAt(fact, because);
}

/** Why probes that did not fail show no recovery either. */
function findDoubt({ answeredNames, foundNames, isLimited }: State): string | undefined {
  if (answeredNames.length > 0 && foundNames.length === 0) {
    return `every answer had the status 404: correct the \`request\` of ${answeredNames.join(', ')}`;
  }
  const limited = Object.keys(isLimited)
    .sort()
    .find((name) => isLimited[name]);
  return limited && `every probe of ${limited} got the status 429: raise the service's rate limit`;
}

function judgeEnd(
  state: State,
  { complete, finished, unfinished = [] }: WorldData['world-run-ended'],
  mustFinish: boolean,
): PropertyOutcome {
  if (!complete) return irrelevant;
  if (!state.isProbed) {
    return { ...failure('the run ended before its recovery was checked: raise its `limits`'), isUndecided: true };
  }
  if (unfinished.length > 0) return stall(`${unfinished[0]} has not finished`);
  if (state.unseenKinds.length > 0) return failure(`no node ever observed ${state.unseenKinds[0]}`);

  // Work that is done needs no more progress.
  const isDone = finished === true && state.finished !== 'never';
  if (isDone && state.finished === 'before the checks') return satisfied;

  const [first, ...others] = state.awaited;
  const doubt = first === undefined ? findDoubt(state) : undefined;
  if (doubt !== undefined) return { ...irrelevant, isInconclusive: true, because: doubt };
  if (first === undefined && !state.hasWorked && !mustFinish) {
    return { ...irrelevant, isInconclusive: true, because: 'no living node was left to probe or to make progress' };
  }
  if (first === undefined) return isDone || state.hasWorked ? satisfied : stall('no work succeeded after the faults');
  if (first.node === '') return failure(`no node observed ${first.kind} after the system had settled`);
  const rest = others.length === 0 ? '' : `, and ${others.length} more made no progress`;
  return failure(`${first.node} did not observe ${first.kind} after the system had settled${rest}`);
}
