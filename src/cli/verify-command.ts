/** Declares `orrery verify`. The implementation is imported when it is needed. */
import type { Command } from 'commander';
import { examples } from '../terminal/examples.ts';
import type { Surroundings } from '../terminal/surroundings.ts';
import type { VerifyFlags } from './verbs/installation/verify.ts';

export function addVerify(program: Command, { terminal }: Surroundings, end: (exitCode: number) => void): void {
  program
    .command('verify')
    .description('check a release of Orrery, or an installed copy, against its signed manifest')
    .argument('<release>', 'the folder with manifest.json and manifest.json.sig')
    .requiredOption('--key <file>', "the publisher's OpenSSH public key, from a source that you trust")
    .option(
      '--installed [folder]',
      "check an installed package instead of the release's files (default: this copy of Orrery)",
    )
    .option('--locked', 'with --installed: fail also if a dependency has a version that the release does not list')
    .option('--json', 'print one line of JSON')
    .addHelpText(
      'after',
      examples(
        ['check a downloaded release', 'orrery verify orrery-VERSION --key publisher.pub'],
        [
          'check this copy and the versions of its dependencies',
          'orrery verify orrery-VERSION --key publisher.pub --installed --locked',
        ],
      ),
    )
    .action(async (release: string, flags: VerifyFlags) =>
      end((await import('./verbs/installation/verify.ts')).verify(release, flags, terminal)),
    );
}
