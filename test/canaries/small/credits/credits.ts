/** A dispatcher has a few credits for jobs under way. It asks about overdue jobs, and gives up those that were lost. */
import { Count, eventually, protocol, role, Schema, withDefault, type NodeId } from 'orrery';

const credits = protocol('credits', {
  messages: {
    Job: { id: Count },
    Started: { id: Count },
    Done: { id: Count },
    Ask: { id: Count },
    Lost: { id: Count },
  },
  observations: { done: { id: Count }, finished: {} },
  options: { bug: withDefault(Schema.Literals(['none', 'leaked-credit']), 'none') },
});

const jobs = 50;

const completion = eventually('all jobs are done', { protocol: credits, on: { finished: () => true } });

export const dispatcher = role('dispatcher', {
  protocol: credits,
  knows: ['runner'],
  properties: [completion],
  concludes: true,
  state: { credits: 3, next: 0, done: 0, open: new Map<number, { runner: NodeId; hasStarted: boolean }>() },
  start: (node) => node.every('200ms', 'dispatch'),
  timers: {
    dispatch(node) {
      for (const [id, { runner }] of node.state.open) node.send(runner, 'Ask', { id });
      if (node.state.credits === 0) return;

      const [id, runner] = [node.state.next, node.pick(node.known.runner)];
      node.draft.open.set(id, { runner, hasStarted: false });
      node.set({ credits: node.state.credits - 1, next: id + 1 });
      node.send(runner, 'Job', { id });
    },
  },
  on: {
    Started({ id }, node) {
      if (node.state.open.has(id)) node.draft.open.set(id, { runner: node.from, hasStarted: true });
    },
    Done({ id }, node) {
      if (!node.draft.open.delete(id)) return;
      node.set({ credits: node.state.credits + 1, done: node.state.done + 1 });
      node.observe('done', { id });
      if (node.state.done < jobs) return;
      node.observe('finished', {});
      node.finish();
    },
    Lost({ id }, node) {
      const job = node.state.open.get(id);
      if (job === undefined) return;
      node.draft.open.delete(id);
      // The bug takes back only the credit of a job that never started.
      if (node.options.bug === 'none' || !job.hasStarted) node.draft.credits += 1;
    },
  },
});

export const runner = role('runner', {
  protocol: credits,
  knows: ['dispatcher'],
  state: { isDone: new Map<number, boolean>() },
  payloads: { work: { id: Count } },
  timers: {
    work(node, { id }) {
      node.draft.isDone.set(id, true);
      node.send(node.known.dispatcher, 'Done', { id });
    },
  },
  on: {
    Job({ id }, node) {
      node.draft.isDone.set(id, false);
      node.send(node.from, 'Started', { id });
      node.after('50ms', `work/${id}`, { id });
    },
    Ask({ id }, node) {
      const isDone = node.state.isDone.get(id);
      if (isDone !== false) node.send(node.from, isDone === true ? 'Done' : 'Lost', { id });
    },
  },
});
