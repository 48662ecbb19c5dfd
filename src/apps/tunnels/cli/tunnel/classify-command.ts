/** Declares `orrery tunnel classify`. The implementation is imported when it is needed. */
import type { Command } from 'commander';
import { examples } from '../../../../terminal/examples.ts';
import type { Terminal } from '../../../../terminal/terminal.ts';
import type { ClassifyFlags } from './classify.ts';

export function addClassify(tunnel: Command, terminal: Terminal, end: (exitCode: number) => void): void {
  tunnel
    .command('classify')
    .description("measure how well sizes and times tell a tunnel's traffic from ordinary traffic")
    .requiredOption('--tunnel <file...>', "captures of the tunnel's sessions: pcap or pcapng, also gzipped")
    .requiredOption(
      '--ordinary <file...>',
      'captures of the traffic among which it should hide, taken at the same place',
    )
    .option('--json', 'print the result as JSON')
    .addHelpText(
      'after',
      examples(
        ['compare two captures', 'orrery tunnel classify --tunnel tunnel.pcap --ordinary office.pcap'],
        ['compare many, for a script', 'orrery tunnel classify --tunnel tunnel/*.pcap --ordinary web/*.pcap --json'],
      ),
    )
    .action(async (flags: ClassifyFlags) =>
      end(await (await import('./classify.ts')).classifyCaptures(flags, terminal)),
    );
}
