/** Declares the verb `deploy` and its flags; verbs/ has the implementation, which is imported when it is needed. */
import { Option, type Command } from 'commander';
import { CommandRefused } from '../terminal/command-refused.ts';
import { examples } from '../terminal/examples.ts';
import { collect, parseFixedPort, wholeNumberParser } from '../terminal/shared-options.ts';
import type { DeployFlags, Surroundings } from '../terminal/surroundings.ts';

/** Upper limit for the number of pods; a larger one is a mistake. */
const countMax = 10_000;

const parseCount = wholeNumberParser(1, countMax, `expected a whole number from 1 to ${countMax}.`);

type Target = DeployFlags['target'];

const networkTargets: readonly Target[] = ['systemd', 'compose', 'kubernetes'];

/** Flags that only some targets have. */
const targetsOf: readonly (readonly [flag: keyof DeployFlags, targets: readonly Target[]])[] = [
  ['seeds', ['kubernetes-job']],
  ['queueSecret', ['kubernetes-job']],
  ['parallelism', ['kubernetes-job']],
  ['completions', ['kubernetes-job']],
  ['processors', ['kubernetes-job']],
  ['controlPort', ['compose']],
  ['storage', ['kubernetes']],
  ['host', networkTargets],
  ['port', networkTargets],
  ['invite', networkTargets],
  ['withAttackers', networkTargets],
  ['image', ['kubernetes-job', 'compose', 'kubernetes']],
  ['include', ['kubernetes-job', 'compose', 'kubernetes']],
];

const subjectOf: Readonly<Record<Target, string>> = {
  'kubernetes-job': 'a hunt',
  compose: 'a live network in containers of one machine',
  kubernetes: 'a live network in a cluster',
  systemd: 'a live network of services',
};

/** A flag that the target does not use must not be ignored silently. */
function refuseInapplicableFlags(verb: Command, { target }: DeployFlags): void {
  for (const [name, targets] of targetsOf) {
    if (targets.includes(target) || verb.getOptionValueSource(name) !== 'cli') continue;
    const { long } = verb.options.find((option) => option.attributeName() === name)!;
    const belongs = `${long} belongs to ${targets.map((one) => `--target ${one}`).join(' and ')}`;
    throw new CommandRefused(`${belongs}, and --target ${target} writes ${subjectOf[target]}: leave it out`);
  }
}

const inviteOption = (): Option =>
  new Option('--invite <role>', 'write invitations for the nodes of a role, in place of keys; may be repeated')
    .argParser(collect)
    .default([], 'none');

/** Declares `orrery deploy`. */
export function addDeploy(program: Command, surroundings: Surroundings, end: (exitCode: number) => void): void {
  const verb = program
    .command('deploy')
    .description('write the files that run a live network, or a hunt, on other machines')
    .argument('<scenarios...>', 'scenario files (.yaml), inside the working folder; a live network has one')
    .addOption(
      new Option('--target <target>', 'the deployment platform').choices(Object.keys(subjectOf)).makeOptionMandatory(),
    )
    .requiredOption('--out <dir>', 'the folder to write')
    .addOption(
      new Option('--set <path=value>', 'replace one value of the scenarios; may be repeated')
        .argParser(collect)
        .default([], 'none'),
    )
    .option(
      '--image <name>',
      'the container image (default: orrery-hunt:latest, or orrery-node:latest for a live network)',
    )
    .addOption(
      new Option('--include <path>', 'a further file or folder of the project for the image; may be repeated')
        .argParser(collect)
        .default([], 'none'),
    )
    .option('--memory <quantity>', 'memory of one pod or node (default: 4Gi, or no limit in a live network)');
  addFlagsOfHunts(verb);
  addFlagsOfNetworks(verb);
  verb
    .addHelpText(
      'after',
      examples(
        [
          'write a Docker Compose project for a live network',
          'orrery deploy scenarios/calm.yaml --target compose --out deployment',
        ],
        [
          'write a Kubernetes Job for a hunt',
          'orrery deploy scenarios/churn.yaml --target kubernetes-job --seeds 1..10000 --out job',
        ],
      ),
    )
    .action(async (scenarios: readonly string[], flags: DeployFlags) => {
      refuseInapplicableFlags(verb, flags);
      if (flags.target === 'kubernetes-job') {
        const { deployHunt } = await import('./verbs/deploy/deploy-hunt.ts');
        end(await deployHunt(scenarios, flags, surroundings));
        return;
      }
      const { deployNetwork } = await import('./verbs/deploy/deploy-network.ts');
      end(await deployNetwork(scenarios, flags, surroundings));
    });
}

function addFlagsOfNetworks(verb: Command): void {
  verb
    .addOption(inviteOption())
    .option('--with-attackers', 'also deploy the nodes that the scenario makes misbehave, for a drill')
    .addOption(
      new Option('--control-port <port>', 'compose: host port of the first client; other clients use the next ports')
        .argParser(parseFixedPort)
        .default(7_070),
    )
    .option('--storage <quantity>', "kubernetes: the size of one node's volume", '1Gi')
    .addOption(
      new Option(
        '--host <name>',
        'systemd: a machine that nodes run on, may be repeated; containers: the name that invited sites dial',
      )
        .argParser(collect)
        .default([], 'this one'),
    )
    .addOption(
      new Option(
        '--port <port>',
        'the first port of each host; under systemd a node takes two (default: 4001, or 30001 in Kubernetes)',
      ).argParser(parseFixedPort),
    );
}

function addFlagsOfHunts(verb: Command): void {
  verb
    .option('--seeds <seeds>', 'hunts: the seeds, such as 1..10000', '1..1000')
    .option(
      '--queue-secret <name/key>',
      "hunts: the Secret with the queue's address; without it, each pod hunts a slice of the seeds",
    )
    .addOption(new Option('--parallelism <n>', 'hunts: number of concurrent pods').argParser(parseCount).default(4))
    .addOption(
      new Option('--completions <n>', 'hunts: total number of pods (default: --parallelism)').argParser(parseCount),
    )
    .addOption(new Option('--processors <n>', 'hunts: processors of one pod').argParser(parseCount).default(2));
}
