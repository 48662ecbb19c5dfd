/** Declares the verb `report`; verbs/results/report.ts has the implementation, which is imported when it is needed. */
import type { Command } from 'commander';
import { examples } from '../terminal/examples.ts';
import type { ReportFlags, Surroundings } from '../terminal/surroundings.ts';

export function addReport(program: Command, surroundings: Surroundings, end: (exitCode: number) => void): void {
  program
    .command('report')
    .description('write the report of a finished run, or of two side by side')
    .argument('[runs...]', 'run folders, or "latest" (default: the latest run)')
    .option('--compare', 'compare two runs')
    .option('--out <file>', 'the page (default: report.html in the run folder, or comparison.html)')
    .option('--svg <dir>', 'write every chart as SVG, too')
    .option('--csv <dir>', 'write the numbers of every chart as CSV, too')
    .addHelpText(
      'after',
      examples(
        ['write the report of the latest run, and its charts as SVG', 'orrery report --svg charts'],
        ['compare two runs', 'orrery report runs/calm/1 runs/calm/2 --compare'],
      ),
    )
    .action(async (runs: readonly string[], flags: ReportFlags) => {
      const { report } = await import('./verbs/results/report.ts');
      end(await report(runs, flags, surroundings));
    });
}
