/** The SuperLink with its ServerApp. fleet.ts serves the SuperNodes, grid.ts the app, and this file keeps the time. */
import { assert } from '../../kernel/assert.ts';
import { Step } from '../../kernel/step.ts';
import { microsPerSecond } from '../../kernel/time.ts';
import { expiryOf } from '../../protocols/flower/link-state.ts';
import { flowerProtocol } from '../../protocols/flower/protocol.ts';
import { serverTask } from '../../protocols/flower/tasks.ts';
import { isBeforeAlarm, timerId } from '../alarms.ts';
import { defineRole, roleSetup } from '../define.ts';
import { stepActions } from '../step-actions.ts';
import { deliverMessage, expireNodes, storeReply, takeHeartbeat, takeLeave } from './fleet.ts';
import { abortServer, isWaitOver, pullAwaited, resumeServer, takeFailure, takeResult } from './grid.ts';
import { firstContext, listOnline, type LinkContext, type LinkStep } from './link-context.ts';
import { floorToSecond, whyNotLive, type FlowerEvent } from './step.ts';

const alarmTimer = timerId('superlink', 'alarm');

const whyNotStopped =
  'Flower does not resume a run whose SuperLink or ServerApp has died, so no app could pass. ' +
  'Strike supernodes, or use pause or partition';

function ringAlarm(step: LinkStep): void {
  step.set({ alarmAtUs: null });
  expireNodes(step);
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

const { actions } = stepActions(
  (context: LinkContext, event: FlowerEvent): LinkStep => new Step({ ...context }, event),
  settle,
);

const machine = roleSetup<LinkContext, FlowerEvent>()
  .extend({
    guards: { hasEnded: ({ context }) => context.end !== null },
    actions: actions({
      ringAlarm,
      takeHeartbeat,
      takeLeave,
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
      assert(input.incarnation === 0, whyNotStopped);
      return firstContext(input);
    },
    initial: 'running',
    states: {
      running: {
        always: { guard: 'hasEnded', target: 'ended' },
        on: {
          restored: { actions: 'ringAlarm' },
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
  describeWait(context) {
    const { wait } = context as LinkContext;
    return wait === null ? undefined : `the ServerApp waits at ${wait.place}`;
  },
  ticks: true,
  whyNotLive,
  whyNotStopped,
});
