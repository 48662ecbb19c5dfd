/**
 * One contract for the simulated and the live ports of `OrderExecutor`.
 *
 * Each world runs the same four trainings with its real stewards and actors. The owner of worker-00 approves the first,
 * declines the second, ignores the third until it is given up, and approves the fourth, which is stopped after a round.
 */
import { expect, onTestFinished, test, vi } from 'vitest';
import { OrderExecutor } from '../../../../src/apps/learning/trainings/order-executor.ts';
import type { TrainingEntry } from '../../../../src/protocols/learning/queue/list.ts';
import type { QueueOrder } from '../../../../src/protocols/learning/queue/supervision.ts';
import { runScenario } from '../../../../src/testing/run-scenario.ts';
import { patients, SiteProject, tableSites } from '../../../support/learning/site-project.ts';
import { orreryHere } from '../../../support/orrery-here.ts';
import { patiently } from '../../../support/patience.ts';
import { coordinator, federation, scenarioText } from './federation.ts';

const sites = [patients(40), patients(40)];
/** One site trains alone once the other has declined, which masks rule out. */
const unmasked = { ...tableSites, secureAggregation: 'off' };
const [site, registrar] = ['worker-00', 'client-00'];
const endless = 'training.rounds=100000';

async function runSimulated(): Promise<void> {
  const project = new SiteProject(tableSites, sites);
  project.write('sites/site-0/policy.yaml', 'approval: required');
  const call = (node: string, verb: string, input: object) => ({ node, name: `training.${verb}`, input });
  const operate = [
    ...[[], [], [endless]].map((set) => call(registrar, 'submit', { set })),
    ...['approve', 'decline', 'ignore', 'approve'].map((verb, index) => call(site, verb, { number: index + 1 })),
    {
      ...call(registrar, 'stop', { number: 3, force: true }),
      at: { observe: 'queue-owner-awaited', where: { number: 3 } },
    },
    { ...call(registrar, 'stop', { number: 4 }), at: { observe: 'queue-playing', where: { number: 4 }, after: '5s' } },
  ];
  const words = { ...JSON.parse(scenarioText(unmasked, 2)), invite: 'worker', operate };
  expect((await runScenario(words, { folder: project.folder })).findings).toEqual([]);
}

async function runLive(): Promise<void> {
  const net = await federation(unmasked, sites);
  const [client] = ['client', 'bootstrap', 'aggregator'].map((role) => net.start(coordinator(role)));
  await client!.says('listening');
  net.write('site-0/policy.yaml', 'approval: required');
  const node = await net.join(0, '--site', 'rows.csv');
  await net.join(1, '--site', 'rows.csv');
  for (const set of ['', '', ` --set ${endless}`]) await net.training(`submit net.yaml${set}`);

  for (const [index, verb] of ['approve', 'decline', 'ignore', 'approve'].entries()) {
    const number = index + 1;
    await node.says(`training ${number} (${(await net.listed(number))!.name}) waits for this site's owner`);
    if (verb === 'ignore') await net.client.call('training.stop', { number, force: true });
    else await orreryHere(['node', 'training', verb, String(number)], { folder: net.at('site-0') });
  }
  await net.reachesRound(4, 3);
  await net.client.call('training.stop', { number: 4 });
}

/** Records the orders of all nodes with their answers, and lets a test give further ones. */
function watchOrders() {
  const orders: { node: string; order: QueueOrder; answers: unknown[] }[] = [];
  const executors = new Map<string, OrderExecutor>();
  const { carryOut } = OrderExecutor.prototype;

  function watchAnswers({ ports: { node, steward } }: OrderExecutor): void {
    const { answerOrder } = steward;
    steward.answerOrder = (order, result) => {
      orders.findLast((one) => one.node === node && one.order.key === order.key)!.answers.push(result);
      answerOrder(order, result);
    };
  }

  const spy = vi.spyOn(OrderExecutor.prototype, 'carryOut').mockImplementation(function (this: OrderExecutor, order) {
    const { node } = this.ports;
    if (!executors.has(node)) watchAnswers(this);
    executors.set(node, this);

    const answers: unknown[] = [];
    orders.push({ node, order, answers });
    const result = carryOut.call(this, order);
    const note = (answer: unknown): void => void (answer === undefined || answers.push(answer));
    Promise.resolve(result).then(note, note);
    return result;
  });
  onTestFinished(() => spy.mockRestore());

  const given = (node: string, task: string) =>
    orders.filter((one) => one.node === node && one.order.task === `queue/${task}`);
  return {
    orders,
    answersTo: (node: string, task: string) => given(node, task).flatMap(({ answers }) => answers),
    trainingsOf: (node: string, task: string) =>
      given(node, task)
        .filter(({ answers }) => answers.length > 0 && answers[0] !== false)
        .map(({ order }) => (order.input as { training: TrainingEntry }).training)
        .sort((a, b) => a.number - b.number),
    order: async (node: string, task: string, input: object | null) =>
      carryOut.call(executors.get(node)!, { task: `queue/${task}`, key: '', input } as QueueOrder),
    portsOf: (node: string) => executors.get(node)!.ports,
  };
}
type Watch = ReturnType<typeof watchOrders>;

const contract: Record<string, (watch: Watch) => Promise<void> | void> = {
  async 'every order is answered once, also an interrupted one'({ orders }) {
    await expect.poll(() => orders.filter(({ answers }) => answers.length !== 1), patiently).toEqual([]);
  },

  'a site asks for each training, and plays only the approved ones'({ answersTo, trainingsOf }) {
    const asks = { needsApproval: true };
    const ready = { nodes: expect.arrayContaining([site, 'worker-01', registrar]) };
    expect(answersTo(site, 'load')).toEqual([
      asks,
      ready,
      asks,
      { refusal: 'its owner has declined it' },
      asks,
      asks,
      ready,
    ]);
    expect(trainingsOf(site, 'play').map(({ number }) => number)).toEqual([1, 4]);
    expect(answersTo('worker-01', 'await-owner')).toEqual([]);
  },

  'an answer counts for no other training of its number'({ trainingsOf, portsOf }) {
    const training = trainingsOf(site, 'play').at(-1)!;
    expect(portsOf(site).owner.readAnswer(training)).toBe(true);
    expect(portsOf(site).owner.readAnswer({ ...training, id: 'other' })).toBeUndefined();
  },

  "the registrar's play tells how a training has ended"({ answersTo }) {
    const files = expect.arrayContaining([expect.objectContaining({ name: 'model.safetensors' })]);
    const finished = { how: 'finished', round: 2, reason: null, files };
    const stopped = { how: 'stopped', round: expect.any(Number), reason: expect.any(String), files };
    expect(answersTo(registrar, 'play')).toEqual([finished, finished, stopped]);
  },

  async 'a site has the results of all trainings, and only of those'({ trainingsOf, order }) {
    const trainings = trainingsOf(site, 'deliver');
    for (const training of trainings) expect(await order(site, 'deliver', { training, peers: [] })).toBe(true);

    const files = [{ ...trainings[0]!.files[0]!, sha256: '0'.repeat(64) }];
    const forged = { training: { ...trainings[0]!, name: 'forged', files }, peers: [registrar, 'worker-01'] };
    expect(await order(site, 'deliver', forged)).toBe(false);
    expect(await order(site, 'deliver', { ...forged, keepsOwn: true })).toBe(true);
    expect(await order('aggregator-00', 'deliver', forged)).toBe(true);
  },

  async 'the inputs of an ended training are gone'({ trainingsOf, order }) {
    const training = trainingsOf(site, 'deliver')[1]!;
    expect(await order(site, 'download', { training, peers: [registrar] })).toBe(false);
    expect(await order(registrar, 'summarize', { training })).toEqual({
      refusal: 'the registrar has lost its scenario.json: submit it again',
    });
  },

  async 'a bad submission is declined'({ order }) {
    const stored = await order(registrar, 'store', { scenario: '[', nodes: [] });
    expect(stored).toMatchObject({ declined: { reason: 'badScenario' } });
  },

  async 'orders for the playing actor start none'({ order }) {
    expect(await order(registrar, 'stop', null)).toBeNull();
    expect(await order(registrar, 'tell-decliners', { decliners: [site] })).toBeNull();
    expect(await order(registrar, 'inspect', null)).toEqual({ round: null, waiting: null, committee: null });
  },

  async 'records never return to an earlier training'({ answersTo, order }) {
    expect(answersTo(site, 'enter')).toEqual([1, 2, 3, 4, 5]);
    expect(await order(site, 'enter', { number: 2, hasNeverRun: true })).toBe(5);
  },
};

test.for([
  ['simulated', runSimulated],
  ['live', runLive],
] as const)('the %s ports keep the contract', async ([, runTrainings]) => {
  const watch = watchOrders();
  await runTrainings();
  await expect.poll(() => watch.trainingsOf(site, 'deliver').length, patiently).toBe(4);
  for (const clause of Object.values(contract)) await clause(watch);
});
