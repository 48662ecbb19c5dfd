/**
 * The named workloads: what is run, again and again, to say how fast Orrery is.
 *
 * Each is prepared once and then run as often as asked for; every run of it does the same. What an event
 * is depends on the workload: an input given to an actor, or a state that the checker visits for the
 * first time.
 */
import { BreadthFirst } from '../../src/checker/breadth-first.ts';
import { wholeExploration } from '../../src/checker/exploration.ts';
import { twoPhaseCommit } from './examples.ts';
import { scenarioRun, type RepeatableRun } from './scenario-runs.ts';

export interface Workload {
  readonly name: string;
  readonly about: string;
  /** Makes everything that is not measured; a long one does more of the same. */
  readonly prepare: (long: boolean) => Promise<RepeatableRun>;
  /** Measured only when requested by name: it lasts minutes. */
  readonly byNameOnly?: true;
  /** Heap of its process, where V8's own choice is not enough. */
  readonly memoryMebibytes?: number;
}

/** A scenario, with values as `--set` takes them, and further ones of `--long`. */
function ofScenario(
  name: string,
  about: string,
  path: string,
  overrides: readonly string[],
  long: readonly string[],
): Workload {
  const file = new URL(path, import.meta.url);
  return { name, about, prepare: (isLong) => scenarioRun(file, isLong ? [...overrides, ...long] : overrides) };
}

/** The nodes of gossip-1000, many times as many, and two rumours that go round. */
function crowd(nodes: number, memoryMebibytes: number): Workload {
  const name = `gossip-${nodes}`;
  const sizes = [
    `nodes.gossiper=${nodes}`,
    'start.stagger=5us',
    'gossip.rumours=1',
    'faults=[]',
    'limits.virtualTime=4s',
  ];
  const about = `${nodes} nodes in one process, each of which hears two rumours`;
  const workload = ofScenario(name, about, './scenarios/gossip-1000.yaml', sizes, [
    'gossip.rumours=8',
    'limits.virtualTime=12s',
  ]);
  return { ...workload, byNameOnly: true, memoryMebibytes };
}

export const scaleSystems = ['gossip', 'training'] as const;
export const scaleSizes: readonly number[] = [50, 500, 5_000];
const largeTraining = './scenarios/training-10000.yaml';

/** One point of the curve of tools/bench/scale.ts. */
function ofScale(system: (typeof scaleSystems)[number], nodes: number): Workload {
  const aggregators = nodes > 1_000 ? 20 : 5;
  const cut = `faults=[{ id: cut, at: 1s, partition: [{ gossiper: ${nodes * 0.9}..${nodes - 1} }, rest], for: 1s }]`;
  const [file, sizes] =
    system === 'gossip'
      ? ['./scenarios/gossip-1000.yaml', [`nodes.gossiper=${nodes}`, cut, 'gossip.rumours=3', 'limits.virtualTime=6s']]
      : [largeTraining, [`nodes.aggregator=${aggregators}`, `nodes.worker=${nodes - aggregators - 4}`]];
  return {
    ...ofScenario(`scale-${system}-${nodes}`, `${system} of ${nodes} nodes`, file, sizes, []),
    byNameOnly: true,
  };
}

/** Explores two-phase commit, whole, in a fresh model each time. */
function exploration(managers: number): RepeatableRun {
  return () => {
    const search = new BreadthFirst(twoPhaseCommit.build({ managers }), wholeExploration);
    let pending = 0;
    while (!search.advance(10_000)) pending = Math.max(pending, search.visited.count - 1 - (search.leaving ?? 0));
    const events = search.visited.count;
    return Promise.resolve({
      events,
      virtualSeconds: 0,
      pending,
      trace: `${events} states, ${search.generated} steps`,
    });
  };
}

export const workloads: readonly Workload[] = [
  ofScenario(
    'ring-200',
    '200 tokens round a ring of 200 over lossy datagrams, with one partition',
    './scenarios/ring-200.yaml',
    [],
    ['ring.laps=20'],
  ),
  ofScenario(
    'gossip-1000',
    '1,000 nodes that send ten datagrams a second each, with one partition',
    './scenarios/gossip-1000.yaml',
    [],
    ['limits.virtualTime=100s', 'gossip.rumours=98'],
  ),
  ofScenario(
    'training-50-surrogate',
    'federated training of 50 nodes, five of which die, with the quadratic model',
    '../../scenarios/kill-five-workers.yaml',
    ['training.model=bowl', 'draws=2'],
    ['training.rounds=200'],
  ),
  ofScenario(
    'timers',
    '500 nodes that arm three timers a step and cancel two',
    './scenarios/timers.yaml',
    [],
    ['limits.virtualTime=5m'],
  ),
  ofScenario(
    'handlers',
    'five nodes whose roles are written as handlers exchange pings',
    '../../examples/ping/ping.yaml',
    ['nodes.pinger=4', 'limits.virtualTime=10m'],
    ['limits.virtualTime=100m'],
  ),
  {
    name: 'checker',
    about: 'every state of two-phase commit with seven managers, breadth-first; an event is a state visited',
    prepare: (long) => Promise.resolve(exploration(long ? 8 : 7)),
  },
  crowd(10_000, 4_096),
  crowd(100_000, 12_288),
  ...scaleSystems.flatMap((system) => scaleSizes.map((nodes) => ofScale(system, nodes))),
  {
    ...ofScenario('training-10000', '10,000 workers and 20 aggregators train the surrogate', largeTraining, [], []),
    byNameOnly: true,
  },
];
