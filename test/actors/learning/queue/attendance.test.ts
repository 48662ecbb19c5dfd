/** What the registrar keeps of the reports of nodes, and for whom it waits before a training begins. */
import { expect, it } from 'vitest';
import { declinesOf, forgetReports, hearNode } from '../../../../src/actors/learning/queue/attendance.ts';
import { listAwaitedNodes } from '../../../../src/actors/learning/queue/registrar.ts';
import { stepOver } from '../../../support/recorded-steps.ts';

const [first, second, third, worker] = ['aggregator-00', 'aggregator-01', 'aggregator-02', 'worker-00'];
const nodes = [first, second, third, worker];

function registrarAt(nowUs: number, changes = {}) {
  const step = stepOver(
    {
      roster: { roles: {}, nodes: nodes.map((id) => ({ id })) },
      list: { trainings: [{ id: 'a' }, { id: 'b' }] },
      turn: { number: 2, nodes, loadedAt: 0 },
      attendees: {},
      declines: [],
      config: { node: first },
      report: null,
      ...changes,
    },
    nowUs,
  );
  return Object.assign(step, { store() {}, isDueElseWake: (dueUs: number) => nowUs >= dueUs });
}

const report = (reason: string | null, changes = {}) => ({ number: 2, id: 'b', reason, ...changes });
const listDecliners = (step, number = 2) => declinesOf(step, number).map(({ node }) => node);

it('a decline holds for its own node and training until that node withdraws it', () => {
  const step = registrarAt(0);
  hearNode(step, worker, report('busy', { number: 1, id: 'a' }), null);
  for (const node of [worker, second]) hearNode(step, node, report('busy'), null);
  hearNode(step, third, report('busy', { id: 'of another list' }), null);
  hearNode(step, worker, null, null);
  expect([listDecliners(step), step.state.attendees[worker].number, step.state.attendees[third].number]).toEqual([
    [second, worker],
    2,
    null,
  ]);
  hearNode(step, worker, report(null), null);
  expect([listDecliners(step), listDecliners(step, 1)]).toEqual([[second], [worker]]);
  forgetReports(step, 2);
  expect([listDecliners(step), listDecliners(step, 1), step.state.attendees[worker].number]).toEqual([
    [],
    [worker],
    null,
  ]);
});

const ready = (...names: string[]) => Object.fromEntries(names.map((node) => [node, { number: 2, heardAt: 0 }]));
const declined = (...names: string[]) => names.map((node) => ({ node, number: 2 }));
const loading = { attendees: { ...ready(first, second, third), [worker]: { number: 1, heardAt: 599e6 } } };

it.each([
  ['no node is silent yet', 15e6 - 1, { attendees: ready(first, second) }, [third, worker]],
  ['a majority is ready and the others are silent', 15e6, { attendees: ready(first, second) }, []],
  ['only a minority is ready', 700e6, { attendees: ready(first) }, [second, third]],
  ['a majority has declined', 15e6, { declines: declined(second, third) }, []],
  [
    'half of two aggregators are ready',
    15e6,
    { attendees: ready(first), turn: { number: 2, nodes: [first, second], loadedAt: 0 } },
    [second],
  ],
  ['a worker still loads', 600e6 - 1, loading, [worker]],
  ['a worker has loaded for ten minutes', 600e6, loading, []],
  ['it is the first training', 700e6, { turn: { number: 1, nodes, loadedAt: 0 } }, nodes],
])('if %s, a training waits for just the nodes that it needs or that may come', (_, nowUs, changes, awaited) => {
  expect(listAwaitedNodes(registrarAt(nowUs, changes))).toEqual(awaited);
});
