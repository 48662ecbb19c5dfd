/** `orrery privacy plan SCENARIO`: what its training will cost, and how long a budget lasts. */
import { counted, printableJson } from '../../../../kernel/text/plain-words.ts';
import {
  assumptionLines,
  guaranteesOf,
  describeGuarantee,
  hasPrivacy,
  privateTermsOf,
  whyUnaccounted,
} from '../../../../protocols/learning/private-training/artifact.ts';
import {
  isAtSites,
  maySharePersons,
  type PrivacyOptions,
} from '../../../../protocols/learning/private-training/options.ts';
import { epsilonOfRounds, roundsWithinBudget } from '../../../../protocols/learning/private-training/round-costs.ts';
import type { TrainingConfig } from '../../../../protocols/learning/training/options.ts';
import { boundWords } from '../../../../protocols/personal-data/budget.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import { exitCodes } from '../../../../terminal/exit-codes.ts';
import type { Surroundings } from '../../../../terminal/surroundings.ts';
import type { PlanFlags } from './plan.ts';
import { loadTraining, withoutPrivacy } from './training-scenario.ts';

/** Whose budgets there are, each with the number of persons that share its worker. */
function holdersOf(options: TrainingConfig & { privacy: PrivacyOptions }): { of: string; persons: number }[] {
  if (isAtSites(options)) return [{ of: "a site's row", persons: 2 }];
  if (options.privacy.mechanism === 'dp-sgd' || !maySharePersons(options)) return [{ of: 'a person', persons: 1 }];
  return [
    { of: "a worker's only person", persons: 1 },
    { of: "one of a worker's several persons", persons: 2 },
  ];
}

/** `given` has the flags of the command line. */
export async function planScenario(
  name: string,
  flags: PlanFlags,
  given: readonly string[],
  surroundings: Surroundings,
): Promise<number> {
  const idle = given.find((flag) => flag !== '--set' && flag !== '--json');
  if (idle !== undefined) {
    throw new CommandRefused(`${idle} does not go with a scenario: use --set training.privacy.KEY=VALUE`);
  }
  const { file, way, options } = await loadTraining(name, flags.set, 'planned', surroundings);
  if (!hasPrivacy(options)) throw withoutPrivacy(file, way);
  const { privacy, resumed } = options;
  const { mechanism, epsilon: budget, delta, clip, noiseMultiplier, samplingRate, steps, mock } = privacy;
  if (mock === true) {
    throw new CommandRefused(
      `${file} sets ${way.key}.privacy.mock, which adds no noise and has no ε: remove it to plan`,
    );
  }
  const planned = options['plannedTrainings'] as number | undefined;
  const observer = planned === undefined ? 'aggregators' : 'everyone';
  const rounds = planned ?? options.rounds - (resumed?.round ?? 0);
  const budgets = holdersOf(options).map(({ of, persons }) => ({
    of,
    lastsRounds: roundsWithinBudget(privacy, persons, rounds),
    allRoundsEpsilon: epsilonOfRounds(privacy, persons, rounds),
  }));
  const guarantees = guaranteesOf(options, rounds);
  const unaccounted = whyUnaccounted(privateTermsOf(options));
  const plan = { mechanism, rounds, steps, samplingRate, noiseMultiplier, clip, delta, budget, budgets, guarantees };
  const lines =
    flags.json === true
      ? [printableJson(plan)]
      : [
          `${mechanism}: ${counted(rounds, 'round')} of ${counted(steps, 'step')}, sampling rate ${Number(samplingRate.toPrecision(4))}, ` +
            `noise multiplier ${noiseMultiplier}, clip ${clip}`,
          ...guarantees.map((guarantee) => describeGuarantee(guarantee, delta)),
          ...budgets.map(({ of, lastsRounds, allRoundsEpsilon }) => {
            const short = `${counted(lastsRounds, 'round')}; all ${rounds} would cost ${boundWords(allRoundsEpsilon)} against ${observer}`;
            return `The budget ε = ${budget} of ${of} lasts for ${lastsRounds === rounds ? 'all rounds' : short}.`;
          }),
          ...(mechanism === 'dp-fedavg' && samplingRate < 1
            ? [
                `A worker pays only for the rounds in which it is drawn, on average ${Number((samplingRate * rounds).toPrecision(3))}.`,
              ]
            : []),
          ...(privacy.earlier === undefined ? [] : ['Each ε includes the rounds of the earlier run.']),
          ...(planned === undefined
            ? []
            : [`A round is one training of one ${way.role}. One that is repeated after a crash is charged again.`]),
          unaccounted === undefined ? 'This assumes:' : `The model will have no ε, because ${unaccounted}.`,
          ...assumptionLines(guarantees),
        ];
  for (const line of lines) surroundings.terminal.result(line);
  return exitCodes.pass;
}
