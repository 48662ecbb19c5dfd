/** `finally`, resolved: when the faults end, and how long the system may settle. */
import * as Schema from 'effect/Schema';
import type { CallPlan, EndingPlan } from '../../faults/calls/plan.ts';
import type { BasicEffect } from '../../faults/define.ts';
import { isOverAtOnce } from '../../faults/effects.ts';
import type { Fault } from '../../faults/faults.ts';
import { faultKindOf, isMemberKind } from '../../faults/registry.ts';
import { dimensions, writeQuantity } from '../../kernel/text/units.ts';
import { microsPerSecond, type Micros } from '../../kernel/time.ts';
import type { KeyPath } from '../problems.ts';
import { findReadyProperty, recovers, RecoversOptions } from '../properties/ready-properties.ts';
import type { Registry } from '../registry.ts';
import type { ResolveContext } from '../resolve-context.ts';
import type { Expectation } from '../resolved.ts';
import type { DecodedEnding } from './call-words.ts';

const settleDefaultUs = 10 * microsPerSecond;
/** How long a workload is taken to last if only its number of calls is known. */
const countedWorkloadUs = 10 * microsPerSecond;

/** The rest of a scenario, as far as its ending depends on it. */
export interface BeforeEnding extends Pick<CallPlan, 'written' | 'workloads'> {
  readonly faults: readonly Fault[];
  readonly chaosUntilUs: Micros | undefined;
  readonly expect: readonly Expectation[];
  readonly virtualTimeMaxUs: Micros;
}

const duration = (us: Micros): string => writeQuantity(us, dimensions.duration);

/** Whether one of the expectations implies `finally`. */
export const needsEnding = (expect: readonly Expectation[], vocabulary: Registry): boolean =>
  expect.some((line) => findReadyProperty(line, vocabulary)?.needsEnding === true);

/** The time from a fault's beginning until it is over and its nodes are back; 0 if it states none. */
export function spanOf({ effect }: Fault): Micros {
  const { forUs = 0, restartAfterUs = 0 }: BasicEffect = effect;
  if (effect.kind !== 'upgrade' || !isMemberKind(effect.kind)) return forUs + restartAfterUs;
  const { down = 0, every = 0 } = effect.pace;
  return down + every * (effect.who.kind === 'nodes' ? effect.who.nodes.length - 1 : 0);
}

/** Resolves all of `finally` but its calls. `path` is that of the key. */
export function resolveEnding(
  words: DecodedEnding,
  path: KeyPath,
  run: BeforeEnding,
  context: ResolveContext,
): EndingPlan {
  const { report, vocabulary } = context;
  const reportHeal = (message: string): void => report([...path, 'heal'], message);
  if (words.heal !== undefined) checkHeal(words.heal, run, reportHeal);
  const { heal: healAtUs = defaultHeal(run, reportHeal), settle: settleUs = settleDefaultUs } = words;
  if (settleUs < 1_000) report([...path, 'settle'], 'must be at least 1ms');

  const probes = planProbes(run.expect, vocabulary);
  const lastCalls = [
    ...run.workloads.map(({ untilUs = 0 }) => untilUs),
    ...run.written.map(({ trigger }) => (trigger.kind === 'time' ? trigger.atUs : 0)),
  ];
  const calmUs = lastCalls.reduce((latest, atUs) => Math.max(latest, atUs), healAtUs);
  const checkedUs = calmUs + settleUs * (probes?.watchesProgress === true ? 2 : 1);
  if (checkedUs >= run.virtualTimeMaxUs) {
    report(
      ['limits', 'virtualTime'],
      `ends the run before its final checks, which need more than ${duration(checkedUs)}: ` +
        'raise or remove it, or shorten finally.settle',
    );
  }
  return { healAtUs, settleUs, ...(probes && { probes }), ...(words.baseline && { baseline: words.baseline }) };
}

/** The probes that these expectations need; undefined without `recovers`. */
export function planProbes(expect: readonly Expectation[], vocabulary: Registry): EndingPlan['probes'] {
  const line = expect.find((one) => findReadyProperty(one, vocabulary) === recovers);
  if (line === undefined || !('phrase' in line)) return undefined;
  const {
    declines = ['notLeader'],
    ignore = [],
    progress,
  } = Schema.decodeUnknownSync(RecoversOptions)(line.with ?? {});
  return { declines, ignore, watchesProgress: progress !== undefined };
}

function checkHeal(healAtUs: Micros, { faults, chaosUntilUs = 0 }: BeforeEnding, report: (text: string) => void): void {
  if (chaosUntilUs > healAtUs) report(`must not be earlier than chaos.until, which is ${duration(chaosUntilUs)}`);
  for (const { id, trigger, drawn } of faults) {
    if (drawn || trigger.kind !== 'time' || trigger.atUs <= healAtUs) continue;
    report(`is earlier than the fault ${id}, which would never strike: write more than ${duration(trigger.atUs)}`);
  }
}

/** The end of the last fault. A fault without a known beginning or end may use the time of chaos and the workloads. */
function defaultHeal({ faults, chaosUntilUs, workloads }: BeforeEnding, report: (text: string) => void): Micros {
  const workloadEnds = workloads.map(({ fromUs, untilUs }) => untilUs ?? fromUs + countedWorkloadUs);
  const busyUntilUs = Math.max(chaosUntilUs ?? 0, ...workloadEnds);

  let healAtUs = chaosUntilUs ?? 0;
  for (const fault of faults) {
    if (fault.drawn && chaosUntilUs !== undefined) continue;
    const endUs = latestEndOf(fault, busyUntilUs);
    if (endUs === undefined) {
      report(`is needed, because nothing says when the fault ${fault.id} is over: write finally: { heal: TIME }`);
      break;
    }
    healAtUs = Math.max(healAtUs, endUs);
  }
  return healAtUs;
}

function latestEndOf(fault: Fault, busyUntilUs: Micros): Micros | undefined {
  const { trigger, effect } = fault;
  const { forUs }: BasicEffect = effect;
  const earliestUs = trigger.kind === 'time' ? trigger.atUs : (trigger.sinceUs ?? 0);
  const assumedUs = busyUntilUs > earliestUs ? busyUntilUs : undefined;
  const isEndless = faultKindOf(effect).fromStart === true || (forUs === undefined && !isOverAtOnce(effect));
  if (isEndless) return assumedUs;
  if (trigger.kind === 'time') return trigger.atUs + spanOf(fault);
  const triggeredUs = trigger.beforeUs ?? assumedUs;
  return triggeredUs === undefined ? undefined : triggeredUs + trigger.offsetUs + spanOf(fault);
}
