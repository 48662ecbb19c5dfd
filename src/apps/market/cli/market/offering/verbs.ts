/** Declares `orrery market offer`. */
import { Option } from 'commander';
import { folderFlags, type Verb } from '../../../../chain/cli/commands.ts';
import { declarationOptions } from '../../../../learning/cli/data/commands.ts';

function offerFlags(): Option[] {
  const offerOptions = [
    new Option('--consent <path>', 'enrol these manifests: a file, or a folder of them'),
    new Option('--rows <file>', "the persons' rows as CSV"),
    new Option('--shape <file>', 'their public columns, classes and scaling, as YAML'),
    new Option('--subject-column <name>', 'the column that says whose a row is (default: subject)'),
    new Option('--skip-unconsented', 'leave out the persons without a valid manifest, and their rows'),
    ...declarationOptions(),
    new Option('--budget <epsilon>', "a new person's ε for all leases together (default: 8)"),
    new Option('--delta <delta>', 'δ of that budget (default: 0.00001)'),
    new Option('--price <amount>', 'the price of one round'),
    new Option('--epsilon-max <epsilon>', 'the most ε of one lease (default: as before, or 4)'),
    new Option('--rounds-min <n>', 'the fewest rounds of one lease (default: as before, or 5)'),
    new Option(
      '--turn-blocks <n>',
      'the blocks that a round or its confirmation may take (default: as before, or 600)',
    ),
  ];
  const names = offerOptions.map((flag) => flag.attributeName());
  return [
    ...offerOptions,
    new Option('--withdraw', 'take no further leases').conflicts(names),
    new Option('--approve <lease>', 'allow a lease that waits because the policy requires approval').conflicts([
      ...names,
      'withdraw',
    ]),
    new Option('--timeout <seconds>', 'how long to wait for the chain').default('60'),
    new Option('--party <node>', "the owner's node, where the folder has several"),
    new Option('--token-file <file>', "the token of its control server (default: that of the network's folder)"),
    ...folderFlags(),
  ];
}

export const offerVerbs = (): Verb[] => [
  {
    usage: 'offer <product>',
    about: 'offer rows for private training at your own node, or change or withdraw the offer',
    example: 'vitals --rows patients.csv --consent consents.jsonl --shape shape.yaml --price 100',
    flags: offerFlags,
    load: async () => (await import('./offer.ts')).offer,
  },
];
