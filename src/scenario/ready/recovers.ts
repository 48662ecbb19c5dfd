/**
 * `eventually: recovers`. Once the faults are over and the system has settled, all of these must hold:
 *
 * - no node ignores a final call;
 * - every probe succeeds (faults/calls/probes.ts makes them);
 * - the observations under `progress` are made again;
 * - the nodes whose role `concludes` finish.
 */
import * as Schema from 'effect/Schema';
import { withErrorAsDecline } from '../../faults/calls/expected-ends.ts';
import { expectsAnswer, isFinalCall, isProbe, lineOf, operationsOf } from '../../faults/calls/plan.ts';
import { valueText } from '../../judge/first-difference.ts';
import { present } from '../../kernel/assert.ts';
import { parseNodeId, type NodeId } from '../../kernel/ids.ts';
import { abridged, printable } from '../../kernel/plain-words.ts';
import {
  factOf,
  irrelevant,
  observing,
  satisfied,
  type Fact,
  type Observation,
  type Outcome,
  type Property,
} from '../../kernel/properties.ts';
import { UserMistake } from '../../kernel/user-calls.ts';
import { isWorldKind, type WorldData } from '../../kernel/world-kinds.ts';
import { RecoversOptions, type ReadyRequest } from '../properties/ready-properties.ts';
import { isObservable } from '../registry.ts';
import { versionsOf } from '../roles/role-versions.ts';

type Options = typeof RecoversOptions.Type;

/** An observation that is still awaited from a node, or from any node if `node` is empty. */
type Awaited = { readonly node: NodeId; readonly kind: string };

type State = {
  awaited: Awaited[];
  /** The open final call or probe, as in `put({"key":"a"})`. */
  callText: string;
  /** The latest final call or probe that was not answered. */
  lastFailure: { readonly name: string; readonly hasResponded: boolean; readonly fact: Readonly<Fact> } | null;
  /** The operations that some node has answered at some time. */
  answeredNames: string[];
  /** By line and node, the final calls whose last try got no response. */
  ignoredCalls: Record<string, { readonly name: string; readonly fact: Readonly<Fact> }>;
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
const stall = (because: string): Outcome => ({ applies: true, holds: false, because });
const failure = (because: string): Outcome => ({ ...stall(because), expired: true, facts: [] });
const failureAt = (fact: Fact, because: string): Outcome => ({ ...failure(because), facts: [fact], failedAt: fact });

const kindsOf = ({ progress = {} }: Options): string[] =>
  typeof progress === 'string' ? [progress] : Object.values(progress);

/** Makes the property. Throws `UserMistake` if nothing in the scenario could show a recovery. */
export function makeProperty(request: ReadyRequest): Property<State> {
  const options = Schema.decodeUnknownSync(RecoversOptions)(request.options);
  const roles = [...request.vocabulary.roles.values()].filter(({ name }) => request.scenario.nodes[name]?.length);
  const concluding = new Set(roles.filter(({ concludes }) => concludes === true).map(({ name }) => name));
  const mayStayOpen =
    request.scenario.calls?.ending?.verify?.filter((line) => !expectsAnswer(line) || line.until === 'unknown') ?? [];
  const excused = [...(options.ignore ?? []), ...mayStayOpen.map(({ name }) => name)];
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
      answeredNames: [],
      ignoredCalls: {},
      hasWorked: false,
      unseenKinds: kindsOf(options),
      leaving: [],
      finished: 'never',
      isProbed: false,
    }),
    observe(state, observation) {
      if (isKind(observation, 'world-probed')) {
        return judgeProbes(state, observation.data) ?? judgeResponses(state, excused);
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
  if (outcome === 'answered' || !isFinalCall(call)) return;
  const isDeclined = outcome === 'declined';
  const words = printable(`${state.callText} was ${isDeclined ? 'declined' : 'left open'} (${abridged(reason, 200)})`);

  // The client of a program that does not listen declines the call itself.
  const hasResponded = isDeclined && !reason.startsWith('ECONNREFUSED');
  state.lastFailure = { name, hasResponded, fact: factOf(observation, words) };
  if (!hasResponded && !isProbe(call)) state.ignoredCalls[lineAtNode] = state.lastFailure;
}

/** An operation that no node ever answered is excused, because it may wait on purpose, as a long poll does. */
function judgeResponses({ ignoredCalls, answeredNames }: State, excused: readonly string[]): Outcome {
  const [ignored] = Object.values(ignoredCalls)
    .filter(({ name }) => answeredNames.includes(name) && !excused.includes(name))
    .sort((a, b) => a.fact.at - b.fact.at);
  if (ignored === undefined) return irrelevant;
  return failureAt(ignored.fact, `${ignored.fact.node} does not answer a final ${ignored.name} after the faults`);
}

function judgeProbes(state: State, { answered, failed }: WorldData['world-probed']): Outcome | undefined {
  state.isProbed = true;
  state.hasWorked ||= answered.length > 0;
  if (failed === undefined) return undefined;

  const { name, hasResponded, fact } = present(state.lastFailure ?? undefined, 'the probe that failed');
  const option = answered.includes(name) ? 'declines: [REASON]' : `ignore: [${name}]`;
  const advice = hasResponded ? `; if a sound node may decline that input, add \`with: { ${option} }\`` : '';
  const because = `${fact.node} does not serve ${name} after the faults: ${failed.tries} tries failed${advice}`;
  return failureAt(fact, because);
}

function judgeEnd(
  state: State,
  { complete, finished, unfinished = [] }: WorldData['world-run-ended'],
  mustFinish: boolean,
): Outcome {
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
  if (first === undefined && !state.hasWorked && !mustFinish) {
    return { ...irrelevant, isInconclusive: true, because: 'no living node was left to probe or to make progress' };
  }
  if (first === undefined) return isDone || state.hasWorked ? satisfied : stall('no work succeeded after the faults');
  if (first.node === '') return failure(`no node observed ${first.kind} after the system had settled`);
  const rest = others.length === 0 ? '' : `, and ${others.length} more made no progress`;
  return failure(`${first.node} did not observe ${first.kind} after the system had settled${rest}`);
}
