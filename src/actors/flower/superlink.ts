/** The SuperLink with its ServerApp. fleet.ts serves the SuperNodes, grid.ts the app, and this file keeps the time. */
import { isBeforeAlarm, timerId } from '../../authoring/actors/alarms.ts';
import { defineRole, roleSetup } from '../../authoring/actors/define.ts';
import { stepActions } from '../../authoring/actors/step-actions.ts';
import { assert } from '../../kernel/assert.ts';
import type { Stamp } from '../../kernel/contract.ts';
import { Step } from '../../kernel/step.ts';
import { microsPerSecond, type Micros } from '../../kernel/time.ts';
import { expiryOf } from '../../protocols/flower/link-state.ts';
import { flowerOptionsOf } from '../../protocols/flower/options.ts';
import { flowerProtocol } from '../../protocols/flower/protocol.ts';
import { serverTask } from '../../protocols/flower/tasks.ts';
import { deliverMessage, expireNodes, storeReply, takeClose, takeHeartbeat, takeLeave } from './fleet.ts';
import {
  abortServer,
  callServer,
  finishSave,
  isWaitOver,
  pullAwaited,
  resumeServer,
  takeFailure,
  takeResult,
} from './grid.ts';
import { firstContext, listOnline, type LinkContext, type LinkStep } from './link-context.ts';
import { restoreDisk, retryTimer, saveTimer, beginSaveDelay } from './server-disk.ts';
import { floorToSecond, whyNotLive, type EventOf, type FlowerEvent } from './step.ts';
import { describeWait, findStallLimit } from './waits.ts';

const alarmTimer = timerId('superlink', 'alarm');

/** After a restart of the link, the nodes that are up have registered again within this time. */
const reconnectingUs: Micros = 30_000_000;

const whyNotStopped =
  'Flower does not resume a run whose server has died. ' +
  'To start it again with its files, set flower.serverRestarts=true';

function ringAlarm(step: LinkStep): void {
  step.set({ alarmAtUs: null });
  expireNodes(step);
}

function begin(step: LinkStep, event: EventOf<'restored'>): void {
  if ((step.state.disk?.life ?? 0) === 0) return ringAlarm(step);

  restoreDisk(step, event);
  const startUs = floorToSecond(step.at);
  const untilUs = startUs + reconnectingUs;
  step.set({ startUs, alarmAtUs: untilUs, wait: { ...step.state.wait!, untilUs } });
  step.arm(alarmTimer, reconnectingUs);
}

/** Runs after each handler. It resumes the ServerApp when that is due, or else sets the alarm. */
function settle(step: LinkStep): void {
  const { wait, nodes } = step.state;
  if (wait === null) return;

  pullAwaited(step, wait);
  const secondUs = floorToSecond(step.mono);
  let dueUs = wait.untilUs ?? Infinity;
  if (dueUs <= step.mono) return resumeServer(step, Math.max(dueUs, secondUs));

  // Flower's Grid polls, so the app goes on a little later: here after one to two seconds.
  const pollUs = secondUs + 2 * microsPerSecond;
  if (pollUs < dueUs && isWaitOver(step, wait)) {
    dueUs = pollUs;
    const onlineAtWaking = listOnline(step.state).map(({ nodeId }) => nodeId);
    step.set({ wait: { ...wait, untilUs: dueUs }, onlineAtWaking });
  }

  for (const { status, onlineUntilUs } of nodes) {
    if (status === 'online') dueUs = Math.min(dueUs, onlineUntilUs);
  }
  for (const { instruction } of step.state.messages) {
    if (expiryOf(instruction) > step.mono) dueUs = Math.min(dueUs, expiryOf(instruction));
  }
  if (!isBeforeAlarm(dueUs, step.state.alarmAtUs)) return;

  step.set({ alarmAtUs: dueUs });
  step.arm(alarmTimer, Math.max(1, dueUs - step.mono));
}

function shiftClock(stamp: Partial<Stamp>, startUs?: Micros): Partial<Stamp> {
  return startUs === undefined ? stamp : { ...stamp, mono: stamp.mono! + startUs };
}

const { actions } = stepActions(
  (context: LinkContext, event: FlowerEvent): LinkStep => new Step({ ...context }, shiftClock(event, context.startUs)),
  settle,
);

const machine = roleSetup<LinkContext, FlowerEvent>()
  .extend({
    guards: { hasEnded: ({ context }) => context.end !== null },
    actions: actions({
      ringAlarm,
      takeHeartbeat,
      takeLeave,
      takeClose,
      takeSaved: beginSaveDelay,
      finishSave,
      callServer,
      begin,
      deliverMessage,
      storeReply,
      takeResult,
      takeFailure,
      abortServer,
    }),
  })
  .createMachine({
    id: 'superlink',
    context({ input }) {
      assert(input.incarnation === 0 || flowerOptionsOf(input.config).serverRestarts === true, whyNotStopped);
      return firstContext(input);
    },
    initial: 'running',
    states: {
      running: {
        always: { guard: 'hasEnded', target: 'ended' },
        on: {
          restored: { actions: 'begin' },
          saved: { actions: 'takeSaved' },
          saveFailed: { actions: 'takeSaved' },
          [saveTimer]: { actions: 'finishSave' },
          [retryTimer]: { actions: 'callServer' },
          FlowerClosed: { actions: 'takeClose' },
          linkDown: { actions: 'takeLeave' },
          FlowerHeartbeat: { actions: 'takeHeartbeat' },
          FlowerPull: { actions: 'deliverMessage' },
          FlowerReply: { actions: 'storeReply' },
          FlowerAbort: { actions: 'abortServer' },
          computed: { actions: 'takeResult' },
          computeFailed: { actions: 'takeFailure' },
          [alarmTimer]: { actions: 'ringAlarm' },
        },
      },
      ended: { type: 'final' },
    },
  });

/** The role `superlink`. */
export const superlink = defineRole({
  name: 'superlink',
  about: "Runs a Flower project's ServerApp, and keeps its messages and the list of nodes.",
  machine,
  protocols: [flowerProtocol],
  knows: [],
  tasks: [serverTask],
  concludes: true,
  describeWait: (context) => describeWait(context as LinkContext),
  stalledAfter: (context, endUs) => findStallLimit(context as LinkContext, endUs),
  ticks: true,
  whyNotLive,
  whyNotStopped,
  mayBeStopped: (sections) => flowerOptionsOf(sections)?.serverRestarts === true,
});
