/** Declares `orrery market` and `orrery chain market`. The implementations are imported when they are needed. */
import { Option, type Command } from 'commander';
import { examples } from '../../../../terminal/examples.ts';
import type { Surroundings } from '../../../../terminal/surroundings.ts';
import type { Verbs } from '../../../../terminal/verbs.ts';
import { addModuleVerbs, extendChain, readingFlags, sendingFlags, type Verb } from '../../../chain/cli/commands.ts';
import type { EstimateFlags } from './estimate.ts';
import { joiningVerbs } from './joining/verbs.ts';
import { extendVerify, leaseVerbs } from './leasing/verbs.ts';
import type { MarketFlags } from './market-scenario.ts';
import { offerVerbs } from './offering/verbs.ts';
import { postingVerbs, shardFlags, tableFlags } from './posting/verbs.ts';
import { addToUi, viewingVerbs } from './viewing-verbs.ts';

type End = (exitCode: number) => void;

const addScenarioArguments = (command: Command): Command =>
  command
    .argument('<scenario>', 'a scenario with ledger.market')
    .addOption(
      new Option('--set <path=value>', 'replace one value of the scenario; may be repeated')
        .argParser((value: string, values: readonly string[]) => [...values, value])
        .default([], 'none'),
    )
    .option('--json', 'print the result as JSON');

const estimateExample = ["what the scenario's own job costs", 'orrery market estimate lazy-workers'] as const;
const deterrenceExample = ['whether cheating is a loss', 'orrery market deterrence lazy-workers'] as const;

/** The flags with which `estimate` describes a post. `--batch` and `--steps` serve the built-in contracts too. */
function postEstimateFlags(): Option[] {
  const data = new Option('--data <file>', 'the table or folder of images that `orrery market post` would be given');
  const tableOptions = tableFlags().filter((option) => option.name() !== 'batch');
  return [data, ...tableOptions, ...shardFlags()].map((option) =>
    option.conflicts(['kind', 'stepGas', 'features', 'classes', 'hidden']),
  );
}

function addEstimate(market: Command, surroundings: Surroundings, end: End): void {
  const estimate = addScenarioArguments(
    market.command('estimate').description('show the gas, fees, escrow and stake of a job'),
  );
  for (const option of postEstimateFlags()) estimate.addOption(option);
  estimate
    .addOption(
      new Option('--kind <kind>', "the built-in contract (default: the scenario's, or mlp)").choices([
        'surrogate',
        'softmax',
        'mlp',
      ]),
    )
    .addOption(
      new Option('--step-gas <n>', 'the gas of a step of any other contract, as `orrery vm run` shows it').conflicts([
        'kind',
        'features',
        'classes',
        'hidden',
        'batch',
      ]),
    )
    .option('--steps <n>', "the number of training steps (default: the scenario's, or 1000)")
    .option('--features <n>', "the features of a sample (default: the scenario's, or 784)")
    .option('--classes <n>', "the number of classes (default: the scenario's, or 10)")
    .option('--hidden <n>', "the hidden units of an mlp (default: the scenario's, or 64)")
    .option('--batch <n>', "the samples of a step (default: the scenario's, or 128)")
    .option('--reward <amount>', 'the pay for the whole job (default: by market.price, or one token a step)')
    .option('--base-fee <amount>', "the ledger's current base fee (default: the first and least one)")
    .option('--wait <blocks>', 'the number of full blocks after which the worst fee is shown', '10')
    .option('--speed <gas>', "the worker's gas per block (default: newcomerSpeed)")
    .addHelpText(
      'after',
      examples(estimateExample, [
        'the same for your own contract',
        'orrery market estimate lazy-workers --step-gas 250000 --reward 5000',
      ]),
    )
    .action(async (scenario: string, flags: EstimateFlags) => {
      end(await (await import('./estimate.ts')).estimate(scenario, flags, surroundings));
    });
}

function addDeterrence(market: Command, surroundings: Surroundings, end: End): void {
  addScenarioArguments(
    market
      .command('deterrence')
      .description('show what the best cheat gains, and which audit rate or stake makes it a loss'),
  )
    .addHelpText(
      'after',
      examples(deterrenceExample, [
        'the same with fewer audits',
        'orrery market deterrence lazy-workers --set ledger.market.auditRateBps=10',
      ]),
    )
    .action(async (scenario: string, flags: MarketFlags) => {
      end(await (await import('./deterrence.ts')).deterrence(scenario, flags, surroundings));
    });
}

const loadView = async () => (await import('../chain/market.ts')).marketView;

const creditVerb: Verb = {
  usage: 'credit <validator>',
  about: "let a provider's audited work earn turns as proposer for a validator",
  example: 'validator-01 --from provider',
  flags: sendingFlags,
  load: async () => (await import('./credit.ts')).credit,
};

/** The commands for a running market. */
const liveVerbs = (): readonly Verb[] => [
  ...joiningVerbs(),
  ...postingVerbs(),
  ...offerVerbs(),
  ...leaseVerbs(),
  ...viewingVerbs(),
  creditVerb,
];

function addToChain(program: Command, surroundings: Surroundings, end: End): void {
  const about = 'show the market for training, or one member, sponsor or job of it';
  extendChain(program, surroundings, end, {
    verbs: [
      {
        usage: 'market [name]',
        about,
        flags: readingFlags,
        load: async () => (await import('../chain/market.ts')).showMarket,
      },
    ],
    loadView,
  });
}

function addMarket(program: Command, surroundings: Surroundings, end: End, inFull: boolean): void {
  const market = program
    .command('market')
    .description('join a market for training, post jobs, fetch their models, and estimate prices')
    .helpCommand(false)
    .addHelpText('after', examples(estimateExample, deterrenceExample));
  if (inFull) addModuleVerbs(market, surroundings, end, { verbs: liveVerbs(), loadView });
  if (inFull) for (const add of [addEstimate, addDeterrence]) add(market, surroundings, end);
  addToChain(program, surroundings, end);
  extendVerify(program, surroundings, end);
  addToUi(program, surroundings);
}

export const verbs: Verbs = { market: addMarket };
