/** Draws fault-free trainings that together have every feature whose deployment could differ from its simulation. */
import { seededRandom, type SeededRandom } from '../../support/seeded-random.ts';

export interface Training {
  readonly learner: 'mlp' | 'own' | 'trainer';
  readonly rule: 'mean' | 'median' | 'own';
  readonly strategy: 'fedavg' | 'fedadam' | 'fedprox' | 'scaffold' | 'own';
  /** `declared` rows are enrolled, and the scenario states their numbers. */
  readonly rows: 'dealt' | 'enrolled' | 'declared';
  readonly masks: 'off' | 'secagg' | 'lightsecagg';
  readonly compression: 'off' | 'int8' | 'top-k' | 'qsgd' | 'sign';
  /** Whether each round selects only two of the three sites. */
  readonly selects: boolean;
  readonly aggregators: number;
  readonly rowsOfSites: readonly number[];
  readonly seed: number;
}

function drawTraining({ randomInt }: SeededRandom): Training {
  const oneOf = <const Choice>(...choices: Choice[]): Choice => choices[randomInt(choices.length)]!;
  const masks = oneOf('off', 'off', 'off', 'secagg', 'lightsecagg');
  const rows = oneOf('dealt', 'enrolled', 'declared');
  // A sum of masked updates can be neither compared by a rule nor compressed.
  const rule = masks === 'off' ? oneOf('mean', 'median', 'own') : 'mean';
  return {
    masks,
    rows,
    rule,
    compression: masks === 'off' ? oneOf('off', 'off', 'int8', 'top-k', 'qsgd', 'sign') : 'off',
    learner: oneOf('mlp', 'own', 'trainer'),
    strategy: oneOf('fedavg', 'fedadam', 'fedprox', 'scaffold', 'own'),
    // Without declared rows, the share of the selected sites is only an estimate.
    selects: masks === 'off' && rule === 'mean' && rows !== 'enrolled' && oneOf(false, true),
    aggregators: oneOf(1, 1, 1, 3),
    rowsOfSites: [randomInt(10, 30), randomInt(50, 90), randomInt(3, 9)],
    seed: randomInt(1_000_000),
  };
}

const features: readonly ((training: Training) => boolean)[] = [
  ({ learner }) => learner === 'own',
  ({ learner }) => learner === 'trainer',
  ({ rule }) => rule === 'own',
  ({ strategy }) => strategy === 'own',
  ({ strategy }) => strategy !== 'own' && strategy !== 'fedavg',
  ({ rows }) => rows === 'dealt',
  // Only the mean weighs sites.
  ({ rows, rule }) => rows !== 'dealt' && rule === 'mean',
  ({ masks }) => masks !== 'off',
  ({ compression }) => compression !== 'off',
];

/** `count` is at least 2. The same label gives the same trainings under one seed of the tests. */
export function drawTrainings(count: number, label: string): Training[] {
  const random = seededRandom(label);
  for (;;) {
    const trainings = Array.from({ length: count }, () => drawTraining(random));
    if (features.every((feature) => trainings.some(feature))) return trainings;
  }
}
