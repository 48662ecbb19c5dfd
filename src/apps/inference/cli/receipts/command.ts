/** Declares `orrery receipts`. The implementation is imported when it is needed. */
import type { Command } from 'commander';
import { examples } from '../../../../terminal/examples.ts';
import type { Surroundings } from '../../../../terminal/surroundings.ts';
import type { Verbs } from '../../../../terminal/verbs.ts';
import type { ReceiptsFlags } from './receipts.ts';

function addReceipts(program: Command, { terminal }: Surroundings, end: (exitCode: number) => void): void {
  program
    .command('receipts')
    .description('show what live layer servers have earned, and how their clients rate them')
    .argument('<place>', "a node's folder, its deployment's, or its control address")
    .option('--token-file <file>', "the file with the nodes' token (default: the one that their folder names)")
    .option('--pardon <server>', 'make the clients forget the reputation of this server, and its conviction')
    .option('--json', 'print one line of JSON, by node')
    .addHelpText(
      'after',
      examples(
        ['show all servers and clients of a deployment', 'orrery receipts cluster'],
        ['use a convicted server again', 'orrery receipts cluster --pardon layer-server-02'],
      ),
    )
    .action(async (place: string, flags: ReceiptsFlags) =>
      end(await (await import('./receipts.ts')).receipts(place, flags, terminal)),
    );
}

export const verbs: Verbs = { receipts: addReceipts };
