/**
 * How long people wait for what they ask of a run with a million events: its report, each export and why it failed,
 * against the run itself as `orrery run` makes it, report included.
 *
 * Tokens go round a ring for hours of virtual time. It is the hardest case: no run makes its events in less time.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { inTemporaryFolder, launcher, runCommand } from './commands.ts';
import type { Figure } from './figure.ts';
import { bySize } from './size.ts';
import { spreadOf } from './spread.ts';

const ring = fileURLToPath(new URL('../../examples/ring/lossy-ring.yaml', import.meta.url));
const laps = bySize(8_800, 5);
/** Too short for all laps, so that the run ends as stalled after nearly as many events. */
const tooShort = bySize('6h', '5s');
const stalled = 22;

const formats = ['perfetto', 'shiviz', 'otel', 'jsonl'] as const;

export function longRun(repeat: number): Promise<readonly Figure[]> {
  return inTemporaryFolder(async (folder) => {
    const wall = new Map<string, number[]>();
    const against = new Map<string, number[]>();
    const take = async (
      what: string,
      parameters: readonly string[],
      run: number | undefined,
      exitCode = 0,
    ): Promise<number> => {
      const { wallSeconds } = await runCommand(process.execPath, [launcher, ...parameters], folder, exitCode);
      wall.set(what, [...(wall.get(what) ?? []), wallSeconds]);
      if (run !== undefined) against.set(what, [...(against.get(what) ?? []), wallSeconds / run]);
      return wallSeconds;
    };
    for (let repetition = 0; repetition < repeat; repetition += 1) {
      const runRing = (out: string, virtualTime: string): string[] => [
        'run',
        ring,
        '--set',
        `ring.laps=${laps}`,
        '--set',
        `limits.virtualTime=${virtualTime}`,
        '--quiet',
        '--out',
        out,
      ];
      const run = await take('the run', runRing('whole', '9h'), undefined);
      await take('report', ['report', 'whole'], run);
      for (const format of formats) {
        await take(`export to ${format}`, ['export', 'whole', '--format', format, '--out', format], run);
        rmSync(join(folder, format));
      }
      rmSync(join(folder, 'whole'), { recursive: true });
      const failed = await take('a run that fails', runRing('failed', tooShort), undefined, stalled);
      await take('why', ['why', 'failed', '--quiet'], failed);
      rmSync(join(folder, 'failed'), { recursive: true });
    }
    const name = 'long-run';
    return [
      ...[...wall].map(([what, values]) => ({ name, what, unit: 's', digits: 1, spread: spreadOf(values) })),
      ...[...against].map(([what, values]) => ({
        name,
        what: `${what} against its run`,
        unit: '×',
        digits: 2,
        spread: spreadOf(values),
      })),
    ];
  });
}
