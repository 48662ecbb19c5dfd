/** A task hops between workers. A detector polls them in waves, and starts the next task when all are idle. */
import { always, Count, irrelevant, protocol, role, Schema, violated, withDefault, type NodeId } from 'orrery';

const termination = protocol('termination', {
  transport: 'datagram',
  messages: {
    Step: { step: Count },
    Taken: { step: Count },
    Poll: { wave: Count, task: Count },
    Idle: { wave: Count, step: Count },
  },
  observations: { worked: { task: Count }, terminated: { task: Count } },
  options: { bug: withDefault(Schema.Literals(['none', 'single-wave']), 'none') },
});

const stepsOfTask = 8;

const silence = always('no work follows termination', {
  protocol: termination,
  memory: { terminated: 0 },
  on: {
    terminated({ task }, { memory }) {
      memory.terminated = task;
      return irrelevant;
    },
    worked: ({ task }, { memory, fact }) =>
      task > memory.terminated || violated(`task ${task} still runs`, fact(`worked on task ${task}`)),
  },
});

/** A worker is busy until the next one has taken over. The protocol assumes that no node crashes. */
export const worker = role('worker', {
  protocol: termination,
  knows: ['worker'],
  properties: [silence],
  state: { step: 0, isBusy: false },
  start: (node) => node.every('310ms', 'pass'),
  timers: {
    pass(node) {
      const ring = node.known.worker;
      const next = ring[(ring.indexOf(node.self) + 1) % ring.length]!;
      if (node.state.isBusy) node.send(next, 'Step', { step: node.state.step + 1 });
    },
  },
  on: {
    Step({ step }, node) {
      node.send(node.from, 'Taken', { step });
      if (step <= node.state.step) return;
      node.set({ step, isBusy: (step + 1) % stepsOfTask !== 0 });
      node.observe('worked', { task: Math.floor(step / stepsOfTask) });
    },
    Taken({ step }, node) {
      if (step === node.state.step + 1) node.set({ isBusy: false });
    },
    Poll({ wave, task }, node) {
      const step = task * stepsOfTask;
      if (node.self === node.known.worker[0] && step > node.state.step) node.set({ step, isBusy: true });
      if (!node.state.isBusy) node.send(node.from, 'Idle', { wave, step: node.state.step });
    },
  },
});

export const detector = role('detector', {
  protocol: termination,
  knows: ['worker'],
  state: { task: 1, wave: 0, idleAtStep: new Map<NodeId, number>(), previousSum: 0 },
  start: (node) => node.every('150ms', 'poll'),
  timers: {
    poll(node) {
      node.set({ wave: node.state.wave + 1, idleAtStep: new Map<NodeId, number>() });
      node.send(node.known.worker, 'Poll', { wave: node.state.wave, task: node.state.task });
    },
  },
  on: {
    Idle({ wave, step }, node) {
      const { draft } = node;
      if (wave !== draft.wave || draft.idleAtStep.has(node.from)) return;
      draft.idleAtStep.set(node.from, step);
      if (draft.idleAtStep.size < node.known.worker.length) return;

      const sum = [...draft.idleAtStep.values()].reduce((a, b) => a + b);
      // The bug trusts one wave, although the task can move to a worker that has already answered.
      if (sum === draft.previousSum || node.options.bug === 'single-wave') {
        node.observe('terminated', { task: draft.task });
        draft.task += 1;
      }
      draft.previousSum = sum;
    },
  },
});
