/**
 * The named workloads: what is run, again and again, to say how fast Orrery is.
 *
 * Each is prepared once and then run as often as asked for; every run of it does the same. What an event
 * is depends on the workload: an input given to an actor, or a state that the checker visits for the
 * first time.
 */
import { BreadthFirst } from '../../src/checker/breadth-first.ts';
import { wholeExploration } from '../../src/checker/exploration.ts';
import { tinyTraining } from './commands.ts';
import type { RepeatableRun } from './scenario-runs.ts';
import { bySize } from './size.ts';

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

/** Values as `--set` takes them: those of every run, and further ones of `--long` and of `--tiny`. */
interface Overrides {
  readonly always?: readonly string[];
  readonly long?: readonly string[];
  readonly tiny: readonly string[];
}

function ofScenario(name: string, about: string, path: string, { always = [], long = [], tiny }: Overrides): Workload {
  const file = new URL(path, import.meta.url);
  const prepare = async (isLong: boolean): Promise<RepeatableRun> => {
    // Only the workload's own process needs the simulator.
    const { scenarioRun } = await import('./scenario-runs.ts');
    return scenarioRun(file, [...always, ...bySize(isLong ? long : [], tiny)]);
  };
  return { name, about, prepare };
}

const tinyGossip = ['nodes.gossiper=100', 'gossip.rumours=1', 'gossip.fanOut=3', 'faults=[]', 'limits.virtualTime=4s'];

/** Explores two-phase commit, whole, in a fresh model each time. */
async function exploration(managers: number): Promise<RepeatableRun> {
  const { twoPhaseCommit } = await import('./examples.ts');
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
    { long: ['ring.laps=20'], tiny: ['ring.tokens=20'] },
  ),
  ofScenario(
    'gossip-1000',
    '1,000 nodes that send ten datagrams a second each, with one partition',
    './scenarios/gossip-1000.yaml',
    { long: ['limits.virtualTime=100s', 'gossip.rumours=98'], tiny: tinyGossip },
  ),
  ofScenario(
    'training-50-surrogate',
    'federated training of 50 nodes, five of which die, with the quadratic model',
    '../../scenarios/kill-five-workers.yaml',
    {
      always: ['training.model=bowl'],
      long: ['training.rounds=200'],
      tiny: tinyTraining,
    },
  ),
  ofScenario('timers', '500 nodes that arm three timers a step and cancel two', './scenarios/timers.yaml', {
    long: ['limits.virtualTime=5m'],
    tiny: ['nodes.alarm-clock=20'],
  }),
  ofScenario(
    'handlers',
    'five nodes whose roles are written as handlers exchange pings',
    '../../examples/ping/ping.yaml',
    {
      always: ['nodes.pinger=4', 'limits.virtualTime=10m'],
      long: ['limits.virtualTime=100m'],
      tiny: ['limits.virtualTime=2m'],
    },
  ),
  ofScenario('chat', 'twenty people chat in five groups', './scenarios/chat.yaml', {
    tiny: ['chat.messages=5', 'limits.virtualTime=30s'],
  }),
  {
    name: 'checker',
    about: 'every state of two-phase commit with seven managers, breadth-first; an event is a state visited',
    prepare: (long) => exploration(bySize(long ? 8 : 7, 5)),
  },
  {
    ...ofScenario('gossip-100000', '100,000 nodes, each of which hears two rumours', './scenarios/gossip-1000.yaml', {
      always: ['nodes.gossiper=100000', 'start.stagger=5us', 'gossip.rumours=1', 'faults=[]', 'limits.virtualTime=4s'],
      long: ['gossip.rumours=8', 'limits.virtualTime=12s'],
      tiny: tinyGossip,
    }),
    byNameOnly: true,
    memoryMebibytes: 12_288,
  },
  {
    ...ofScenario(
      'training-10000',
      '10,000 workers and 20 aggregators train the surrogate',
      './scenarios/training-10000.yaml',
      { tiny: ['nodes.aggregator=3', 'nodes.worker=10'] },
    ),
    byNameOnly: true,
  },
];
