/**
 * Single faults that aim at each kind of step of a run without faults: a crash directly after the step, and a late or
 * lost copy of each message that it sends.
 *
 * Drawn faults seldom hit the few milliseconds between two saves, and that is where most silent bugs of a training lie.
 */
import type { Fault, FaultEffect } from '../../faults/faults.ts';
import type { Frame } from '../../host/frames.ts';
import { parseNodeId, type NodeId } from '../../kernel/ids.ts';
import { microsPerMs, microsPerSecond, type Micros } from '../../kernel/time.ts';
import type { TrialOptions, TrialRunner } from '../../run/trial.ts';
import type { ResolvedScenario } from '../../scenario/resolved.ts';
import type { Witness } from '../../simulator/watching/recorder.ts';
import type { Bounds } from './bounds.ts';
import { permits, selectNodes } from './mutator.ts';
import type { Random } from './random.ts';

/** A step of a node that has issued a command, or a message that a node has sent. */
type Target = { readonly atUs: Micros; readonly node: NodeId; readonly kind: string; readonly frame?: Frame };

/** What a run without faults has shown. `waitUs` is its shortest time-out. */
type Survey = { readonly targets: readonly Target[]; readonly waitUs: Micros };

/** The survey ends after this many events. */
const eventsMax = 50_000;
/** A shorter timer is no time-out. */
const waitUsMin = 100 * microsPerMs;
/** Each kind of step is struck once in each pass. The number is the length of its faults, in time-outs. */
const passes = [1.15, 2.3, 0.85, 3.4];
/** The faults aim at this part of the run, so that there is state to lose, and time left to show the loss. */
const aimedPart = { from: 0.25, to: 0.75 };

/** Runs a scenario, and notes its steps and messages. */
export async function surveySteps(
  scenario: ResolvedScenario,
  trials: TrialRunner,
  options: TrialOptions,
): Promise<Survey> {
  const targets: Target[] = [];
  let waitUs = Infinity;
  let step: Target | undefined;
  let noted: Target | undefined;
  const ignore = (): void => {};
  const witness: Witness = {
    input(_step, atUs, node, { event }) {
      const detail = event.type === 'saved' ? event['key'] : event.type === 'computed' ? event['task'] : '';
      const kind = (event['message'] as { readonly kind?: string } | undefined)?.kind ?? event.type;
      step = { atUs, node, kind: `${kind} ${String(detail)}`.replaceAll(/\d+/gu, '') };
    },
    command(_step, node, command, frame) {
      if (step === undefined) return;
      if (command.type === 'arm' && command.delayUs >= waitUsMin) waitUs = Math.min(waitUs, command.delayUs);
      if (noted !== step) targets.push(step);
      noted = step;
      if (frame !== undefined && frame.to !== node) targets.push({ ...step, kind: `sends ${frame.kind}`, frame });
    },
    observed: ignore,
    fate: ignore,
    hit: ignore,
  };
  await trials.execute({ ...scenario, eventsMax }, { ...options, witness });
  return { targets, waitUs: waitUs === Infinity ? microsPerSecond / 2 : waitUs };
}

/** The faults that the bounds allow against a target in this pass. */
function listEffects({ node, frame }: Target, pass: number, lengthUs: Micros, bounds: Bounds): FaultEffect[] {
  const { topology, strength, strikeUsMin, delayUsMax } = bounds;
  if (frame === undefined) {
    const kinds = (['kill', 'powerOff'] as const).filter((kind) => permits(bounds, kind));
    if (kinds.length === 0 || !topology.struck.includes(node)) return [];
    const restartAfterUs = pass % 3 === 1 ? lengthUs : strikeUsMin;
    return [{ kind: kinds[pass % kinds.length]!, who: selectNodes([node]), restartAfterUs }];
  }

  if (!permits(bounds, 'link') || ![node, frame.to].some((end) => topology.struck.includes(end))) return [];
  const ends = {
    kind: 'link',
    from: selectNodes([node]),
    to: selectNodes([frame.to]),
    messages: [frame.kind],
  } as const;
  const lateUs = Math.min(lengthUs, delayUsMax);
  const isStream = frame.transport === 'stream';
  const late = isStream ? { link: { hold: true }, forUs: lateUs } : { link: { delayUs: lateUs }, forUs: microsPerMs };
  const mayLose = (isStream ? strength.break : strength.loss) > 0;
  const lost = { link: isStream ? { break: 1 } : { loss: 1 }, forUs: pass % 2 === 0 ? microsPerMs : lengthUs };
  return [late, ...(mayLose ? [lost] : [])].map((action) => ({ ...ends, ...action }));
}

/** Lists the faults, so that each kind of step is struck once before any is struck again. `number` ends their ids. */
export function aimFaults({ targets, waitUs }: Survey, bounds: Bounds, random: Random, number: number): Fault[] {
  const { untilUs, lastingUs, strikeUsMin, strikesMax } = bounds;
  const endUs = Math.min(untilUs, targets.findLast(({ kind }) => kind.startsWith('computed'))?.atUs ?? 0);
  const aimed = targets.filter(({ atUs }) => atUs > aimedPart.from * endUs && atUs < aimedPart.to * endUs);
  const kinds = [...Map.groupBy(aimed, ({ node, kind }) => `${parseNodeId(node)?.role} ${kind}`).values()];
  return passes.flatMap((timeouts, pass) =>
    kinds.flatMap((alike) => {
      const target = random.pick(alike);
      // A link fault must begin before its message leaves, and a crash after its step has ended.
      const atUs = target.atUs + (target.frame === undefined ? 10 : -10);
      const lengthUs = Math.min(Math.max(Math.ceil(timeouts * waitUs), strikeUsMin), lastingUs.max, untilUs - atUs);
      if (lengthUs < strikeUsMin || strikesMax === 0) return [];
      return listEffects(target, pass, lengthUs, bounds).map((effect): Fault => ({
        id: `${effect.kind}-${number}`,
        drawn: true,
        trigger: { kind: 'time', atUs },
        effect,
      }));
    }),
  );
}
