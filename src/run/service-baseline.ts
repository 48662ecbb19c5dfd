/** What the hunt of a service learns from its baseline run: which operations work, and how long its changes take. */
import type {
  Adjustment,
  BaselineLearner,
  LearnedSettings,
  ObservedBaseline,
  ObservedRun,
  SettingsByPath,
} from '../authoring/actors/baseline-learner.ts';
import type { HostedOperation } from '../authoring/actors/role-definition.ts';
import { isClientError, isLoginFailure, isRateLimited, readStatus } from '../authoring/protocols/http-callers.ts';
import { withErrorAsDecline } from '../faults/calls/expected-ends.ts';
import { calledKind, endedKind, isFinalCall, operationsOf, type CallEnd, type CallPlan } from '../faults/calls/plan.ts';
import { observing } from '../kernel/properties.ts';
import { printable } from '../kernel/text/plain-words.ts';
import { microsPerMs, microsPerSecond, type Micros } from '../kernel/time.ts';
import { limitedKind } from '../kernel/user-code/program-lines.ts';
import { isRecord } from '../kernel/values/rich-values.ts';
import type { WorldData } from '../kernel/verdicts/world-kinds.ts';
import type { Registry } from '../scenario/registry.ts';
import type { ResolvedScenario } from '../scenario/resolved.ts';
import { virtualTimeDefaultUs } from '../scenario/run-limits.ts';

type Call = CallEnd & { readonly role: string; readonly tookUs: Micros };

interface Service {
  readonly scenario: ResolvedScenario;
  readonly plan: CallPlan;
  readonly operations: ReadonlyMap<string, HostedOperation>;
  /** Whether `recovers` is expected, by the scenario or by the hunt. */
  readonly hasProbes: boolean;
  /** The settings that add `recovers`; empty if the hunt does not add it. */
  readonly settings: SettingsByPath;
}

const { isKind } = observing<WorldData>();
const chaosUntilDefaultUs = 10 * microsPerSecond;
/** A service is too slow for its workload if this share of calls gets no response. */
const unservedShareMax = 0.25;

/** The learner of a scenario whose workloads call a program by HTTP. */
export function findServiceLearner(scenario: ResolvedScenario, { roles }: Registry): BaselineLearner | undefined {
  const plan = scenario.calls;
  if (plan === undefined || plan.workloads.length === 0) return undefined;
  const programs = Object.keys(scenario.nodes)
    .flatMap((name) => roles.get(name) ?? [])
    .filter((role) => role.isProgram);
  const operations = new Map(programs.flatMap((role) => Object.entries(operationsOf(role))));
  if (operations.size === 0) return undefined;

  const isExpected = plan.ending?.probes !== undefined;
  const isAdded = !isExpected && hasRoomForEnding(scenario, plan);
  const line = { eventually: 'recovers' };
  const added = scenario.expect.length === 0 ? { expect: [line] } : { 'expect.+': line };
  const service = { scenario, plan, operations, hasProbes: isExpected || isAdded, settings: isAdded ? added : {} };
  return {
    settings: service.settings,
    watches: [calledKind, endedKind, limitedKind, 'world-probed', 'world-fault-hit'],
    ...(programs.length > 1 && { adjust: fitLatency }),
    learn: (run) => learn(service, run),
  };
}

/** Whether the faults end, and the run may go on after them. */
function hasRoomForEnding({ faults, virtualTimeMaxUs }: ResolvedScenario, plan: CallPlan): boolean {
  const lastUs = Math.max(...plan.workloads.map(({ untilUs = chaosUntilDefaultUs }) => untilUs));
  const beginInTime = faults.every(
    ({ drawn, trigger }) => drawn || (trigger.kind === 'time' ? trigger.atUs : (trigger.sinceUs ?? 0)) < lastUs,
  );
  const isLongEnough = virtualTimeMaxUs >= Math.max(virtualTimeDefaultUs, 2 * lastUs);
  return plan.ending !== undefined || (beginInTime && isLongEnough);
}

function listCalls({ observations }: ObservedRun): Call[] {
  const beginsUs = new Map<string, Micros>();
  return observations.flatMap((observation) => {
    const { at, role } = observation;
    if (isKind(observation, calledKind)) beginsUs.set(observation.data.call, at);
    if (!isKind(observation, endedKind)) return [];
    return [{ ...withErrorAsDecline(observation.data), role, tookUs: at - beginsUs.get(observation.data.call)! }];
  });
}

/**
 * Proposes a lower latency if the service was too slow at the default one, at which a migration of many statements can
 * outlast a workload.
 */
function fitLatency(run: ObservedRun): Adjustment | undefined {
  const kinds = new Set(run.observations.map(({ kind }) => kind));
  if (run.isWritten('network.latency') || kinds.has('world-fault-hit')) return undefined;

  const calls = listCalls(run).filter(({ call }) => !isFinalCall(call));
  const unserved = calls.filter(({ reason = '' }) => /timedOut|ECONNREFUSED/u.test(reason));
  if (unserved.length <= unservedShareMax * calls.length && !kinds.has(limitedKind)) return undefined;
  const note =
    'The service was too slow at the default latency, so it now gets that of one data centre: network.latency=1ms.';
  return { settings: { 'network.latency': '1ms' }, notes: [note] };
}

const isSuccess = ({ outcome, isAbsent }: Call): boolean => outcome === 'answered' && isAbsent !== true;

const isRefusal = ({ reason }: Call): boolean =>
  isClientError(reason) && readStatus(reason) > 0 && !isRateLimited(reason);

/** Whether a result is a list, or a page of one. */
function isList({ result }: Call): boolean {
  return Array.isArray(result) || (isRecord(result) && !('id' in result) && Object.values(result).some(Array.isArray));
}

function learn(service: Service, run: ObservedBaseline): LearnedSettings | 'failed' {
  const calls = listCalls(run).filter(({ name }) => service.operations.has(name));
  const byName = Map.groupBy(calls, ({ name }) => name);
  const select = (accepts: (own: Call[], name: string) => boolean): string[] =>
    [...byName.keys()].sort().filter((name) => accepts(byName.get(name)!, name));
  const hasInput = (name: string): boolean => Object.keys(service.operations.get(name)!.input.fields).length > 0;
  const unserved = run.observations.flatMap((one) => (isKind(one, 'world-probed') ? (one.data.unserved ?? []) : []));

  const fails = select((own) => !own.some(isSuccess));
  const declines = select((own, name) => {
    const { reason } = own.at(-1)!;
    if (fails.includes(name)) return false;
    if (unserved.includes(name) || isRateLimited(reason)) return isClientError(reason);
    // A probe can draw another input, so refusals of drawn inputs are judged. Other refusals may depend on data that no
    // probe can change, such as a sold-out stock.
    const isDrawn = hasInput(name) && service.operations.get(name)!.http?.needs.length === 0;
    return !isDrawn && own.some(isRefusal);
  });
  const isExplained =
    unserved.length > 0 &&
    unserved.every((name) => fails.includes(name) || declines.includes(name)) &&
    fails.length < byName.size &&
    !isLoginFailure(calls.at(-1)?.reason);
  if (run.failed.some((property) => !isExplained || !property.endsWith('recovers'))) return 'failed';

  const works = select((own) => own.every((call) => isFinalCall(call.call) && isSuccess(call)));
  const lists = select((own, name) => {
    const answers = own.filter(({ outcome }) => outcome === 'answered');
    return !hasInput(name) && !service.operations.get(name)!.changes && answers.length > 0 && answers.every(isList);
  });
  const learned = Object.entries({ works, lists, declines, fails }).filter(([, names]) => names.length > 0);
  return {
    settings: { ...service.settings, ...planChaos(service, run, calls) },
    criteria: service.hasProbes && learned.length > 0 ? { 'finally.baseline': Object.fromEntries(learned) } : {},
    notes: [
      `${byName.size - fails.length} of ${byName.size} called operations work without faults.`,
      ...fails.map((name) => describeFailure(byName.get(name)!.at(-1)!)),
      ...(declines.length === 0 ? [] : [`A status from 400 to 499 is usual, and no find, for ${declines.join(', ')}.`]),
    ],
  };
}

function describeFailure({ name, reason = 'status 404', detail }: Call): string {
  const why = detail === undefined ? reason : `${reason}: ${detail}`;
  return printable(`warning: ${name} never works, so it is not judged (${why}). Correct or remove it.`);
}

/** Chaos for a scenario without faults, and kills within the changes that take time. */
function planChaos(
  { scenario, plan, operations, hasProbes }: Service,
  { isWritten }: ObservedRun,
  calls: readonly Call[],
): SettingsByPath {
  const isOwn = isWritten('chaos');
  if (!hasProbes || (!isOwn && (isWritten('faults') || isWritten('finally.heal')))) return {};

  const served = calls
    .filter((call) => isSuccess(call) && !isFinalCall(call.call))
    .filter(({ role }) => !isOwn || isWritten(`chaos.atOnce.${role}`));
  const changes = served.flatMap((call) => {
    const operation = operations.get(call.name)!;
    if (operation.http?.hasSignUp === true && /^c\d+-1$/u.test(call.call)) return [{ ...call, name: 'signUp' }];
    return operation.changes ? [call] : [];
  });
  const durations = [...Map.groupBy(changes, ({ name }) => name)].flatMap(([name, own]) => {
    const medianUs = own.map(({ tookUs }) => tookUs).sort((a, b) => a - b)[own.length >> 1]!;
    return medianUs < microsPerMs ? [] : [[name, `${Math.ceil(medianUs / microsPerMs)}ms`]];
  });
  const untilUs = Math.max(
    microsPerSecond,
    ...plan.workloads.map((workload) => workload.untilUs ?? chaosUntilDefaultUs),
  );
  const atOnce = Object.fromEntries(Object.keys(scenario.nodes).map((role) => [role, 1]));
  return {
    chaos: { until: `${Math.floor(untilUs / microsPerSecond)}s`, atOnce },
    ...(durations.length > 0 && { 'chaos.midCall': Object.fromEntries(durations) }),
  };
}
