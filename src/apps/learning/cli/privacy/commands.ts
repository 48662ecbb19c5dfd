/**
 * Declares the verb `privacy`. The files beside this one have the implementations, which are imported when they are
 * needed.
 */
import { Option, type Command } from 'commander';
import { examples } from '../../../../terminal/examples.ts';
import { setOption } from '../../../../terminal/shared-options.ts';
import type { Surroundings } from '../../../../terminal/surroundings.ts';
import type { Verbs } from '../../../../terminal/verbs.ts';
import { declarationOptions } from '../data/commands.ts';
import type { AccessFlags } from './access.ts';
import type { ArtifactFlags, VerifyFlags } from './artifacts.ts';
import type { ConsentFlags } from './consents.ts';
import type { EncryptFlags } from './encrypt.ts';
import type { EnrolFlags } from './enrol.ts';
import type { ModelFlags } from './model.ts';
import type { PlanFlags } from './plan.ts';
import type { ReviewFlags } from './review.ts';
import type { SpentFlags } from './spent.ts';
import type { WithdrawalFlags } from './withdraw.ts';

type End = (exitCode: number) => void;

const idFlag = [
  '--id <worker>',
  'the worker whose folder this is (default: by its journal, the node.yaml beside it, or its name)',
] as const;

const controlFlag = [
  '--control <address>',
  'the control server of a running node (default: from the node.yaml beside the folder)',
] as const;
const tokenFlag = ['--token-file <file>', "the file with that server's token"] as const;
const withdrawalFlag = ['--withdrawal <file>', "the person's signed withdrawal, which is checked and kept"] as const;

const planExamples = examples(
  ['what the training of a scenario will cost', 'orrery privacy plan budget-runs-out'],
  [
    'the cost of 60 epochs of DP-SGD on MNIST',
    'orrery privacy plan --samples 60000 --batch 256 --epochs 60 --noise 1.1',
  ],
);

/** Declares `orrery privacy`. */
function addPrivacy(program: Command, surroundings: Surroundings, end: End): void {
  const privacy = program
    .command('privacy')
    .description('plan and account for differential privacy, and manage personal data')
    .helpCommand(false)
    .addHelpText('after', planExamples);
  const parts = [
    addPlan,
    addReview,
    addSpent,
    addSigning,
    addEnrolling,
    addInforming,
    addWithdrawing,
    addEncrypt,
    addArtifacts,
  ];
  for (const add of parts) add(privacy, surroundings, end);
}

function addPlan(privacy: Command, surroundings: Surroundings, end: End): void {
  privacy
    .command('plan')
    .description('compute the ε of a planned training, or the noise that keeps it within a budget')
    .argument('[scenario]', 'a scenario with privacy, in place of the flags from --samples to --accountant')
    .addOption(setOption())
    .option('--samples <n>', 'number of records in the data set')
    .option('--batch <n>', 'expected number of records in a step')
    .addOption(
      new Option('--sampling-rate <q>', 'probability that a step uses a record; replaces --batch').conflicts('batch'),
    )
    .option('--epochs <number>', 'expected number of times that a record is used')
    .addOption(new Option('--steps <n>', 'number of noisy steps or rounds; replaces --epochs').conflicts('epochs'))
    .option('--noise <number>', 'noise multiplier: the deviation of the noise, divided by the clipping norm')
    .addOption(new Option('--epsilon <number>', 'a budget for which to find the noise').conflicts('noise'))
    .option('--delta <number>', 'δ of the guarantee', '1e-5')
    .addOption(
      new Option('--accountant <name>', 'privacy loss distribution or Rényi divergences')
        .choices(['pld', 'rdp'])
        .default('pld'),
    )
    .option('--json', 'print the plan as one line of JSON')
    .addHelpText('after', planExamples)
    .action(async (scenario: string | undefined, flags: PlanFlags, command: Command) => {
      if (scenario === undefined) return end((await import('./plan.ts')).plan(flags, surroundings));
      const given = command.options.filter((option) => command.getOptionValueSource(option.attributeName()) === 'cli');
      const { planScenario } = await import('./plan-scenario.ts');
      return end(
        await planScenario(
          scenario,
          flags,
          given.map(({ long }) => long!),
          surroundings,
        ),
      );
    });
}

function addReview(privacy: Command, surroundings: Surroundings, end: End): void {
  privacy
    .command('review')
    .description("show the files, the digest and the jobs of a scenario's own roles, without running them")
    .argument('<scenario>', 'the scenario file that your site is to run')
    .addOption(setOption())
    .option('--json', 'print the review as one line of JSON')
    .addHelpText(
      'after',
      examples(
        ['before you approve the code in policy.yaml', 'orrery privacy review study.yaml'],
        ['for a script', 'orrery privacy review study.yaml --json'],
      ),
    )
    .action(async (scenario: string, flags: ReviewFlags) => {
      end(await (await import('./review.ts')).review(scenario, flags, surroundings));
    });
}

function addSpent(privacy: Command, surroundings: Surroundings, end: End): void {
  privacy
    .command('spent')
    .description("show what a worker's persons, or a run's workers, have spent")
    .argument('<folder>', 'the folder of a worker, which may be running; or that of a run, or "latest"')
    .option(...idFlag)
    .option('--json', 'print the accounts as one line of JSON')
    .addHelpText(
      'after',
      examples(
        ["each person's budget and consent", 'orrery privacy spent nodes/worker-00'],
        ['what the workers of the latest run spent', 'orrery privacy spent latest'],
      ),
    )
    .action(async (folder: string, flags: SpentFlags) =>
      end((await import('./spent.ts')).spent(folder, flags, surroundings)),
    );
}

function addSigning(privacy: Command, surroundings: Surroundings, end: End): void {
  privacy
    .command('key')
    .description("make a person's key for signing consents, and print its public key")
    .argument('<path>', 'the key file; one that exists is only read')
    .option('--site', 'print the public key of the node with this folder')
    .addHelpText(
      'after',
      examples(
        ['as a person', 'orrery privacy key ada.pem'],
        ['as a site', 'orrery privacy key --site nodes/worker-00'],
      ),
    )
    .action(async (path: string, flags: { site?: boolean }) =>
      end((await import('./signing.ts')).showKey(path, flags, surroundings)),
    );
  privacy
    .command('withdraw')
    .description('sign the withdrawal of a consent that you have signed')
    .argument('<file>', 'the signed consent')
    .requiredOption('--key <file>', 'the key that signed it')
    .option('--out <file>', 'write it into a new file (default: standard output)')
    .addHelpText(
      'after',
      examples(
        ['into a file', 'orrery privacy withdraw ada.json --key ada.pem --out withdrawal.json'],
        ['to paste into a message', 'orrery privacy withdraw ada.json --key ada.pem'],
      ),
    )
    .action(async (file: string, flags: { key: string }) =>
      end((await import('./signing.ts')).withdraw(file, flags, surroundings)),
    );
}

function addEnrolling(privacy: Command, surroundings: Surroundings, end: End): void {
  const consent = privacy
    .command('consent')
    .description('write consent manifests, one line of JSON for each person')
    .argument('[subject...]', 'the pseudonyms of the persons')
    .option('--subjects <file>', 'take the persons from a CSV table, or from a list with one on each line')
    .option('--subject-column <name>', 'the column that names them (default: subject)')
    .option(
      '--consent-column <name>',
      'a column of yes and no (default: those named like "consent", or else all consent)',
    )
    .option('--withdrawal-column <name>', 'a column with a yes or a day for each person who has withdrawn')
    .option('--from-column <name>', "a column with each person's --from")
    .option('--until-column <name>', "a column with each person's --until")
    .addOption(
      new Option('--date-order <order>', 'whether the day or the month comes first in 01/02/2030').choices([
        'dmy',
        'mdy',
      ]),
    )
    .option('--key <file>', "sign with the person's own key, from `orrery privacy key`")
    .option('--site <key>', 'with --key: the public key or the folder of the only node that may use the rows')
    .option('--until <time>', 'when the rows are to be deleted: 2030-01-31, or 2030-01-31T12:00:00Z, in UTC')
    .option('--from <time>', 'when the consent begins (default without --subjects: now)')
    .option('--purpose <name>', 'what the rows may be used for', 'training')
    .option('--data-product <name>', 'the data set that the rows belong to', 'training-data')
    .option('--out <file>', 'write them into a new file (default: standard output)')
    .addHelpText(
      'after',
      examples(
        ['the consent of one person', 'orrery privacy consent ada --purpose triage --until 2030-01-31 --out ada.json'],
        ['those of a table', 'orrery privacy consent --subjects patients.csv --from 2026-01-01 --until 2030-01-31'],
      ),
    )
    .action(async (subjects: string[], flags: ConsentFlags) =>
      end((await import('./consents.ts')).consent(subjects, flags, surroundings)),
    );
  const enrol = privacy
    .command('enrol')
    .description('store the consents and rows of persons at a stopped worker, and open their budgets')
    .argument('<scenario>', 'the scenario that the worker runs')
    .argument('<folder>', 'the folder of the worker')
    .requiredOption('--consent <path>', 'a file of manifests, or a folder of such files')
    .option('--rows <file>', 'a CSV file with their rows; without it, persons who have rows get a new consent')
    .option('--subject-column <name>', 'the column that names the person of a row; one person needs none', 'subject')
    .option('--skip-unconsented', 'leave out the persons without a valid manifest, and their rows')
    .option('--epsilon <number>', 'the budget of each new person (default: training.privacy.epsilon)')
    .option(...idFlag)
    .addOption(setOption())
    .addHelpText(
      'after',
      examples(
        [
          'many persons',
          'orrery privacy enrol clinic.yaml nodes/worker-00 --consent consents.jsonl --rows patients.csv',
        ],
        [
          'one with a smaller budget',
          'orrery privacy enrol clinic.yaml nodes/worker-00 --consent ada.json --rows ada.csv --epsilon 1',
        ],
      ),
    )
    .action(async (scenario: string, folder: string, flags: EnrolFlags) => {
      end(await (await import('./enrol.ts')).enrol(scenario, folder, flags, surroundings));
    });
  for (const command of [consent, enrol]) for (const option of declarationOptions()) command.addOption(option);
}

function addInforming(privacy: Command, surroundings: Surroundings, end: End): void {
  privacy
    .command('access')
    .description("write a person's consents, budgets and rows at a stopped worker, as JSON")
    .argument('<subject>', 'the pseudonym of the person')
    .argument('<scenario>', "the scenario that the worker runs, or only the folder of a market's owner")
    .argument('[folder]', 'the folder of the worker')
    .option('--out <file>', 'write them into a new file that only you can read (default: standard output)')
    .option(...idFlag)
    .addOption(setOption())
    .addHelpText(
      'after',
      examples(
        ['answer a request of access', 'orrery privacy access ada clinic.yaml nodes/worker-00 --out ada.json'],
        ['look at what is left after a deletion', 'orrery privacy access ada clinic.yaml nodes/worker-00'],
      ),
    )
    .action(async (subject: string, first: string, second: string | undefined, flags: AccessFlags) => {
      const [scenario, folder] = second === undefined ? [undefined, first] : [first, second];
      end(await (await import('./access.ts')).access(subject, scenario, folder, flags, surroundings));
    });
}

function addWithdrawing(privacy: Command, surroundings: Surroundings, end: End): void {
  privacy
    .command('revoke')
    .description("withdraw a person's consent at a worker or an owner, so that no further round uses their rows")
    .argument('<subject>', 'the pseudonym of the person')
    .argument('<folder>', 'the folder of the worker')
    .option('--data-product <name>', 'only the consent to this data product (default: all)')
    .option(...withdrawalFlag)
    .option(...controlFlag)
    .option(...tokenFlag)
    .addHelpText(
      'after',
      examples(
        ['all consents of a person', 'orrery privacy revoke ada nodes/worker-00'],
        ['one of them', 'orrery privacy revoke ada nodes/worker-00 --data-product scans'],
      ),
    )
    .action(async (subject: string, folder: string, flags: { dataProduct?: string }) => {
      end(await (await import('./withdraw.ts')).revoke(subject, folder, flags, surroundings));
    });
  privacy
    .command('delete')
    .description(
      "destroy a person's key and rows at a worker or an owner, or keep a site from using them; the node may be running",
    )
    .argument('<subject>', 'the pseudonym of the person')
    .argument('<folder>', 'the folder of the worker')
    .argument('[backup...]', 'copies of that folder')
    .option(...withdrawalFlag)
    .option(...controlFlag)
    .option(...tokenFlag)
    .addHelpText(
      'after',
      examples(
        ['at the worker', 'orrery privacy delete ada nodes/worker-00'],
        ['and in two backups', 'orrery privacy delete ada nodes/worker-00 backups/monday backups/tuesday'],
      ),
    )
    .action(async (subject: string, folder: string, backups: string[], flags: WithdrawalFlags) => {
      end(await (await import('./withdraw.ts')).deleteEverywhere(subject, [folder, ...backups], surroundings, flags));
    });
  privacy
    .command('reset')
    .description('make a stopped worker forget its training, so that it can join another one with the same budgets')
    .argument('<folder>', 'the folder of the worker')
    .addHelpText(
      'after',
      examples(
        ['between two trainings', 'orrery privacy reset nodes/worker-00'],
        ['in another place', 'orrery privacy reset /var/lib/orrery/worker-00'],
      ),
    )
    .action(async (folder: string) => end(await (await import('./withdraw.ts')).reset(folder, surroundings)));
}

function addEncrypt(privacy: Command, surroundings: Surroundings, end: End): void {
  privacy
    .command('encrypt')
    .description("encrypt a stopped node's vault with ORRERY_VAULT_KEY_FILE or ORRERY_VAULT_PASSPHRASE")
    .argument('<folder>', 'the folder of the node or peer')
    .option('--remove', 'decrypt it instead')
    .addHelpText(
      'after',
      examples(
        ['encrypt; with ORRERY_NEW_VAULT_KEY_FILE, change the key', 'orrery privacy encrypt nodes/worker-00'],
        ['decrypt', 'orrery privacy encrypt nodes/worker-00 --remove'],
      ),
    )
    .action(async (folder: string, flags: EncryptFlags) => {
      end((await import('./encrypt.ts')).encrypt(folder, flags, surroundings));
    });
}

function addArtifacts(privacy: Command, surroundings: Surroundings, end: End): void {
  privacy
    .command('model')
    .description('write the newest model of a deployed training into a file')
    .argument('<scenario>', 'the scenario that the nodes ran')
    .argument('<folder>', 'the folder of a stopped aggregator')
    .option('--out <file>', 'a new file', 'model.safetensors')
    .option('--best', 'take the best round of early stopping instead of the last')
    .addOption(setOption())
    .addHelpText(
      'after',
      examples(
        ['as model.safetensors', 'orrery privacy model clinic.yaml nodes/aggregator-00'],
        ['under another name', 'orrery privacy model clinic.yaml nodes/aggregator-00 --out triage.safetensors'],
      ),
    )
    .action(async (scenario: string, folder: string, flags: ModelFlags) => {
      end(await (await import('./model.ts')).model(scenario, folder, flags, surroundings));
    });
  privacy
    .command('artifact')
    .description('write the artifact of a deployed training; a run writes its own')
    .argument('<scenario>', 'the scenario that the nodes ran')
    .requiredOption('--model <file>', 'the file that `orrery privacy model` wrote')
    .option('--job <name>', "the name of the training (default: the scenario's)")
    .option('--out <file>', 'write it into a new file (default: standard output)')
    .addOption(setOption())
    .addHelpText(
      'after',
      examples(
        ['into a file', 'orrery privacy artifact clinic.yaml --model model.safetensors --out artifact.json'],
        ['under another name', 'orrery privacy artifact clinic.yaml --model model.safetensors --job triage-march'],
      ),
    )
    .action(async (scenario: string, flags: ArtifactFlags) => {
      end(await (await import('./artifacts.ts')).artifact(scenario, flags, surroundings));
    });
  privacy
    .command('verify')
    .description('check the schema, hash and signatures of an artifact or of consent manifests')
    .argument('<file>', 'an artifact, or a file of manifests')
    .option('--model <file>', 'check too that the artifact is of this model')
    .option('--signer <key>', 'check too that this public key signed the consents')
    .option('--allow-not-private', 'pass an intact artifact although its model is not private, as after a simulation')
    .addHelpText(
      'after',
      examples(
        ['an artifact and its model', 'orrery privacy verify data/artifact.json --model data/model.safetensors'],
        ['the sums of a simulated run', 'orrery privacy verify runs/latest/artifact.json --allow-not-private'],
      ),
    )
    .action(async (file: string, flags: VerifyFlags) =>
      end((await import('./artifacts.ts')).verify(file, flags, surroundings)),
    );
}

export const verbs: Verbs = { privacy: addPrivacy };
