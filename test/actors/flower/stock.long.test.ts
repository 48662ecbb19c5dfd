/** Default hunts of all that comes with Flower. ORRERY_STOCK_SEEDS=24 makes the hunts for unlisted failures longer. */
import { execFileSync } from 'node:child_process';
import { describe, expect, test } from 'vitest';
import { python } from '../../support/python.ts';
import { huntProject } from './default-hunt.ts';
import { useFlower } from './planted-runs.ts';
import { isOfBug, stockBugs } from './stock-bugs.ts';
import { huntStock, modules, project, subjects } from './stock.ts';

const seeds = Number(process.env['ORRERY_STOCK_SEEDS'] ?? 1);

useFlower();

test('the subjects and their mods are all that Flower exports', () => {
  const script = `import importlib, json
from stock.subjects import server_and_mod, takes_messages
subjects = ${JSON.stringify(subjects)}
mods = {("clientapp" if takes_messages(one) else "client") + ".mod." + mod for one in subjects if (mod := server_and_mod(one)[1])}
exported = {f"{module}.{name}" for module in ${JSON.stringify(modules)} for name in importlib.import_module("flwr." + module).__all__}
print(json.dumps(sorted(exported ^ {*subjects, *mods})))`;
  const env = { ...process.env, FLWR_TELEMETRY_ENABLED: '0' };

  expect(JSON.parse(execFileSync(python, ['-B', '-c', script], { cwd: project, env, encoding: 'utf8' }))).toEqual([
    'client.mod.make_ffn',
    'server.strategy.Strategy',
    'serverapp.strategy.Result',
    'serverapp.strategy.Strategy',
  ]);
});

// These tests share another Python than the rest, so the shuffle must keep them together.
describe('listed bugs', () => {
  test.for(stockBugs)('the default hunt finds the $error of $subject, and nothing unlisted', async (bug) => {
    const isSought = (signature: string): boolean => isOfBug(signature, bug);
    const failures = await huntStock(
      { subject: bug.subject, ...bug.config },
      { seeds: 200, nodes: bug.nodes, isSought },
    );
    const found = [...failures.keys()];
    const listed = stockBugs.filter(({ subject }) => subject === bug.subject);

    expect(found.filter(isSought)).not.toEqual([]);
    expect(found.filter((signature) => !listed.some((one) => isOfBug(signature, one)))).toEqual([]);
  });
});

test('the default hunt finds the hang of FedAvg, and names a setting that avoids it', async () => {
  const config = { subject: 'serverapp.strategy.FedAvg' };
  const { failures } = await huntProject(project, config, { seeds: 1_000, isSought: () => true });
  const { seed, message } = [...failures.values()][0]!;
  expect(message).toContain('counted a restarted node twice; --set flower.ids=kept');

  const kept = await huntProject(project, config, { firstSeed: seed, seeds: seed, overrides: ['flower.ids=kept'] });
  expect([...kept.failures]).toEqual([]);
});

const sound = subjects.filter((subject) => !stockBugs.some((bug) => bug.subject === subject && !bug.config));

test.for(sound)('the default hunt finds nothing in %s', async (subject) => {
  // Subjects begin with different seeds, so that together they meet different faults.
  const firstSeed = 1 + (sound.indexOf(subject) % 3);
  const { failures } = await huntProject(project, { subject }, { firstSeed, seeds: firstSeed + seeds - 1 });
  expect([...failures]).toEqual([]);
});
