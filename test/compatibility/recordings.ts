/** What each release does in its project, stored/COMMIT, and which of the files that it writes are kept. */
import {
  recordFederation,
  recordJob,
  recordLearners,
  recordMachine,
  recordMarket,
  recordSubmission,
  recordSwarm,
  recordTraining,
} from './record-deployments.ts';
import type { Release } from './release.ts';

/** The steps of `record.ts CHECKOUT files`. */
export interface Recording {
  /** Each command, with the beginning of its result. */
  readonly commands: readonly (readonly [words: string, result: string])[];
  /** Each runs live, is stopped, and gives the release's last answers. They are kept as NAME.json. */
  readonly deployments?: Readonly<Record<string, (release: Release, firstPort: number) => Promise<object>>>;
  readonly archived: readonly string[];
}

/** By commit. */
export const recordings: Readonly<Record<string, Recording>> = {
  '1f64f5b0': {
    commands: [
      ['run scenarios/market.yaml --world memory --no-report --out market', 'verdict=pass'],
      ['run scenarios/sponsored.yaml --world memory --no-report --out sponsored', 'verdict=pass'],
      ['run scenarios/live.yaml --world memory --no-report --out runs/live', 'verdict=pass'],
      ['run scenarios/hasty.yaml --seed 3 --no-report --out runs/hasty', 'verdict=fail'],
      ['run scenarios/sites.yaml --no-report --out runs/sites', 'verdict=pass'],
      [
        'run scenarios/sites.yaml --no-report --resume runs/sites --set training.rounds=5 --out runs/resumed',
        'verdict=pass',
      ],
      ['run scenarios/trainer.yaml --no-report --out runs/trainer', 'verdict=pass'],
      ['hunt scenarios/hasty.yaml --seeds 1..6 --jobs 1 --out hunts/found', 'hunt=found'],
      ['study saves.yaml --jobs 1', 'study=saves'],
    ],
    archived: [
      'runs/{live,hasty,sites,resumed,trainer}',
      'hunts',
      'studies/**/*.{sqlite,csv,yaml}',
      '{market,sponsored}/nodes/{requester,sponsor,light-client}-00/records.sqlite',
    ],
  },
  '25e50ced': {
    commands: [
      ['run scenarios/listener.yaml --no-report --out runs/listener', 'verdict=pass'],
      ['run scenarios/svm.yaml --no-report --out runs/svm', 'verdict=pass'],
      ['run scenarios/store.yaml --no-report --out runs/store', 'verdict=pass'],
      ['check src/clock.ts --out checked', 'check=pass'],
      ['hunt scenarios/hasty.yaml --seeds 1..6 --jobs 1', 'hunt='],
      ['hunt scenarios/hasty.yaml --search guided --runs 20 --jobs 1', 'hunt=found'],
    ],
    deployments: { machine: recordMachine, federation: recordFederation, market: recordMarket },
    archived: [
      'runs/{listener,svm,store}',
      'checked',
      'hunts',
      '{machine,federation,market}{,.json}',
      '{north,south}/!(rows.csv)',
      'ada',
      'first.safetensors',
    ],
  },
  e45463cb: {
    commands: [
      ['run scenarios/payments.yaml --no-report --out runs/payments', 'verdict=pass'],
      ['run scenarios/calm.yaml --no-report --out runs/calm', 'verdict=pass'],
      ['run means --seed 1 --set chaos=true --set flower.timeout=30s --no-report --out runs/find', 'verdict=fail'],
      ['hunt means --seeds 1..4 --jobs 1', 'hunt=found'],
    ],
    deployments: { swarm: recordSwarm },
    archived: ['runs/{payments,calm,find}', 'hunts', 'swarm{,.json}', 'south', 'backup'],
  },
  '11a91e5c': {
    commands: [
      ['run rounds.yaml --no-report --out runs/rounds', 'verdict=pass'],
      ['run scenarios/tally.yaml --no-report --out runs/tally', 'verdict=fail'],
      ['hunt rounds.yaml --seeds 1..3 --jobs 1', 'runs=3'],
      ['hunt scenarios/tally.yaml --seeds 1..3 --jobs 1', 'hunt=found'],
    ],
    deployments: { swarm: recordSwarm },
    // The backup is left out, because it holds the absolute path of the site's policy under a checksum.
    archived: ['runs/{rounds,tally}', 'hunts', 'swarm{,.json}', 'south'],
  },
  '2926bbf9': {
    commands: [
      ['run scenarios/devices.yaml --no-report --out runs/devices', 'verdict=pass'],
      ['run scenarios/hostile.yaml --no-report --out runs/hostile', 'verdict=pass'],
      ['run scenarios/sites.yaml --no-report --out runs/sites', 'verdict=pass'],
      ['run scenarios/trainer.yaml --no-report --out runs/trainer', 'verdict=pass'],
      ['study rules.yaml --jobs 1', 'runs=4 failed=0'],
      ['hunt scenarios/careless.yaml --search guided --first --runs 40 --jobs 1', 'hunt=found'],
    ],
    deployments: { learners: recordLearners },
    archived: ['runs/{devices,hostile,sites,trainer}', 'hunts', 'studies/**/*.{sqlite,csv,yaml}', 'learners{,.json}'],
  },
  '780e25aa': {
    commands: [
      ['run scenarios/fedper.yaml --no-report --out runs/fedper', 'verdict=pass'],
      ['run scenarios/attacked.yaml --no-report --out runs/attacked', 'verdict=pass'],
      ['run scenarios/unmarked.yaml --no-report --out runs/unmarked', 'verdict=pass'],
      ['run scenarios/private.yaml --no-report --out runs/private', 'verdict=pass'],
      // Without an edition, simulated sites followed no policy. Later releases apply one at once, also on resuming.
      [
        'run scenarios/unmarked.yaml --no-report --resume runs/unmarked/checkpoints/10 --set siteRules=protected --out ends/unmarked',
        'verdict=pass',
      ],
      [
        'run scenarios/private.yaml --no-report --resume runs/private/checkpoints/10 --out ends/private',
        'verdict=pass',
      ],
      ['study batches.yaml --jobs 1', 'runs=4 failed=0'],
      ['hunt scenarios/stamps.yaml --search guided --runs 20 --jobs 1', 'hunt=found'],
    ],
    deployments: {
      'nets/market-4': recordJob,
      'nets/invited': recordSubmission,
      'nets/by-hand': recordTraining('by-hand', { isByHand: true }),
      ...Object.fromEntries(
        ['swarm-5', 'fedbuff-4', 'private-4', 'private-6', 'rounds-unmarked', 'rounds-5', 'rounds-6', 'rounds-7'].map(
          (name) => [`nets/${name}`, recordTraining(name)],
        ),
      ),
    },
    archived: [
      'runs/{fedper,attacked,unmarked,private}',
      'ends/*/{model.safetensors,metrics.json,artifact.json}',
      'hunts',
      'studies/**/*.{sqlite,csv,yaml}',
      'nets',
      'job.safetensors',
    ],
  },
};
