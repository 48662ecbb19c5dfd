/** `ring-200` in turns with the same ring in SimPy (simpy-ring.py), by processor time. */
import { execFileSync, spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import type { Figure } from './figure.ts';
import { bySize, sizeFlags } from './size.ts';
import { spreadOf } from './spread.ts';
import { WorkloadProcess } from './workload-process.ts';

const name = 'simpy';
/** The two sides lose different messages, and SimPy counts no starts of nodes. Both matter more in a tiny run. */
const eventsTolerance = bySize(0.02, 0.05);
const pathOf = (relative: string): string => fileURLToPath(new URL(relative, import.meta.url));

/** No figures, and a line that says so, where SimPy is not installed. */
export async function besideSimPy(repeat: number): Promise<readonly Figure[]> {
  const python = process.env['ORRERY_PYTHON'] ?? 'python3';
  if (spawnSync(python, ['-c', 'import simpy']).status !== 0) {
    process.stdout.write(
      `${name}: skipped, because ${python} cannot import simpy; set ORRERY_PYTHON to a Python that can\n`,
    );
    return [];
  }
  const runner = new WorkloadProcess({ root: pathOf('../..'), workload: 'ring-200', long: false });
  const [ours, theirs]: [number[], number[]] = [[], []];
  try {
    await runner.warmUp();
    for (let count = 0; count < repeat; count += 1) {
      const { events, threadSeconds } = await runner.repeat();
      const other = JSON.parse(execFileSync(python, [pathOf('simpy-ring.py'), ...sizeFlags]).toString()) as {
        events: number;
        seconds: number;
      };
      if (Math.abs(other.events / events - 1) > eventsTolerance) {
        throw new Error(`the rings differ: ${events} inputs here, ${other.events} in SimPy`);
      }
      ours.push(events / threadSeconds);
      theirs.push(other.events / other.seconds);
    }
  } finally {
    runner.close();
  }
  return [
    { name, what: 'Orrery', unit: 'events/s', digits: 0, spread: spreadOf(ours) },
    { name, what: 'SimPy', unit: 'events/s', digits: 0, spread: spreadOf(theirs) },
    {
      name,
      what: 'Orrery / SimPy',
      unit: '×',
      digits: 2,
      spread: spreadOf(ours.map((pace, turn) => pace / theirs[turn]!)),
    },
  ];
}
