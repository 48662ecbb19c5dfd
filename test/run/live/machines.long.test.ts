/** In live runs a machine is one process, and its nodes share its fate. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { Observation } from '../../../src/kernel/properties.ts';
import { placesOf } from '../../../src/run/live/process-launcher.ts';
import { orreryHere } from '../../support/orrery-here.ts';
import { endOf, runInWorld } from '../../support/simulations/run-in-world.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const roles = join(import.meta.dirname, '../../support/machines/roles.ts');
const machine = ['left-00', 'right-00'];

test.for([1, 2, 9])('with --pack %i a machine has one process to itself', (pack) => {
  const places = placesOf(['left-00', 'left-01', 'right-00', 'right-01'], { pack, faults: [], machines: [machine] });
  expect([...places.keys()].filter((node) => places.get(node) === places.get('left-00'))).toEqual(machine);
});

test.for(['memory', 'tcp'] as const)('in the world %s, each kill of a node ends its machine once', async (world) => {
  const file = join(temporaryFolder(), 'machines.yaml');
  const lifeOf = (life: number): string => `{ observe: began, where: { life: ${life} } }`;
  writeFileSync(
    file,
    `name: machines
roles: { left: ${roles}, right: ${roles} }
nodes: { left: 1, right: 2 }
machines: [[${machine}]]
faults:
  - { id: first, at: { observe: heard }, kill: { right: 0..0 }, restart: 100ms }
  - { id: starting, at: ${lifeOf(1)}, restart: { left: all } }
expect: [{ sometimes: heard }]
`,
  );
  const lives: string[] = [];
  const until = ({ kind, node, data }: Observation): boolean => {
    if (kind === 'began') lives.push(`${node} ${data['life']}`);
    return machine.every((member) => lives.includes(`${member} 2`));
  };
  const result = await runInWorld(file, { world, pack: 3, until });
  expect(result.verdict.verdict, endOf(result)).toBe('interrupted');
  expect(lives.filter((life) => !life.endsWith('1')).sort()).toEqual([
    'left-00 0',
    'left-00 2',
    'right-00 0',
    'right-00 2',
    'right-01 0',
  ]);
});

test('the recorded death of each node of a machine happens again', async () => {
  const folder = temporaryFolder();
  writeFileSync(
    join(folder, 'training.yaml'),
    `name: training
nodes: { bootstrap: 1, aggregator: 1, client: 1, worker: 3 }
training: { model: bowl, dimensions: 16, rounds: 4, quorum: 100% }
machines: [[worker-00, worker-01]]
faults: [{ id: crash, at: round 2, kill: { worker: 1..1 }, restart: 100ms }]
expect: [{ eventually: training finished }]
`,
  );
  const run = (...flags: string[]) => orreryHere(['run', 'training.yaml', '--no-report', ...flags], { folder });
  expect(await run('--world', 'memory', '--out', 'live')).toMatchObject({ exitCode: 0 });
  const { exitCode, stderr } = await run('--from-journal', 'live', '--out', 'again');
  expect(stderr).toContain('2 of 2 faults took effect');
  expect(exitCode).toBe(0);
});
