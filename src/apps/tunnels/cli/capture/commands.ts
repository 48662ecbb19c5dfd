/** Declares `orrery fingerprint` and `orrery lint-transport`. The implementations are imported when they are needed. */
import type { Command } from 'commander';
import { examples } from '../../../../terminal/examples.ts';
import type { Surroundings } from '../../../../terminal/surroundings.ts';
import type { Verbs } from '../../../../terminal/verbs.ts';
import type { FingerprintFlags } from './fingerprint.ts';
import type { LintFlags } from './lint-transport.ts';

function addFingerprint(program: Command, { terminal }: Surroundings, end: (exitCode: number) => void): void {
  program
    .command('fingerprint')
    .description('print JA4 and JA3 of the client hellos in captures, over TCP and QUIC')
    .argument('<file...>', 'pcap or pcapng, also gzipped; a hello as bytes or hexadecimal text; - for standard input')
    .option('--raw', 'also print the lists that are hashed, and JA4 in the original order')
    .option('--json', 'print one JSON object for each hello, with all forms')
    .addHelpText(
      'after',
      examples(
        ['list the clients in a capture', 'orrery fingerprint traffic.pcapng'],
        ['see what differs between two hellos', 'orrery fingerprint ours.hex browser.hex --raw'],
      ),
    )
    .action(async (files: string[], flags: FingerprintFlags) => {
      end(await (await import('./fingerprint.ts')).fingerprint(files, flags, terminal));
    });
}

function addLintTransport(program: Command, { terminal }: Surroundings, end: (exitCode: number) => void): void {
  program
    .command('lint-transport')
    .description("hold a tunnel's configuration and traffic against the published rules")
    .argument('<configuration>', 'the file of one end of a tunnel')
    .argument('[capture]', 'its traffic as pcap or pcapng; - for standard input')
    .option('--reference <file>', 'hellos of the ordinary clients of the origin (default: the browser of looksLike)')
    .option('--date <day>', 'apply the rules of this day, such as 2027-01-01 (default: today)')
    .option('--except <rules>', 'rules that may fail, separated by commas', (list, lists: string[] = []) => [
      ...lists,
      list,
    ])
    .option('--json', 'print the result as JSON')
    .addHelpText(
      'after',
      examples(
        ['check a client and its traffic', 'orrery lint-transport client/tunnel.yaml traffic.pcapng'],
        ['accept two known failures', 'orrery lint-transport client/tunnel.yaml --except calibration,keys-from-tls'],
      ),
    )
    .action(async (file: string, capture: string | undefined, flags: LintFlags) => {
      end(await (await import('./lint-transport.ts')).lintTransport(file, capture, flags, terminal));
    });
}

export const verbs: Verbs = { fingerprint: addFingerprint, 'lint-transport': addLintTransport };
