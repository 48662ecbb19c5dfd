/** The commands of docs/systems/market/first-job.md, from the packed package. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { patiently } from '../../support/patience.ts';
import { freeRange } from '../../support/ports.ts';
import { needs, python } from '../../support/python.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { repositoryRoot } from '../../tidy/sources.ts';
import { linkPackage } from './packed-package.ts';

const guide = readFileSync(join(repositoryRoot, 'docs/systems/market/first-job.md'), 'utf8');
const commands = Array.from(guide.matchAll(/^npx orrery (.*)$/gmu), ([, words]) => words!);

/** The guide's first command with these words. */
const command = (words: string) => commands.find((line) => line.includes(words))!;

/** Computes dense layers with NumPy alone. */
const predictor = `import sys
from orrery_trainer import TrainedModel
model = TrainedModel(sys.argv[1])
x, tensors = model.encode("new.csv"), model.weights
for at, name in enumerate(sorted(name for name in tensors if name.endswith("weight"))):
    x = (x.clip(0) if at else x) @ tensors[name].T + tensors[name.replace("weight", "bias")]
print(*model.decode(x))`;

function project() {
  const cwd = temporaryFolder();
  const installed = linkPackage(cwd);
  const write = (name: string, ...lines: string[]) => writeFileSync(join(cwd, name), lines.join('\n'));
  function start(line: string) {
    const child = spawn(process.execPath, [join(installed, 'bin/orrery.mjs'), ...line.split(' ')], { cwd });
    const [ended, printed] = [once(child, 'close'), { stdout: '', all: '' }];
    child.stdout.on('data', (text) => (printed.stdout += text));
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (printed.all += text));
    onTestFinished(async () => {
      child.kill('SIGINT');
      await ended;
    });
    async function says(pattern: RegExp): Promise<string> {
      await vi.waitUntil(() => pattern.test(printed.all) || child.exitCode !== null, patiently);
      expect(printed.all).toMatch(pattern);
      return pattern.exec(printed.all)![0];
    }
    return { child, ended, printed, says };
  }
  async function run(line: string, exitCode = 0): Promise<string> {
    const { ended, printed } = start(line);
    expect((await ended)[0], `${line}\n${printed.all}`).toBe(exitCode);
    return printed.stdout;
  }
  function predict(model: string, ...rows: string[]): string {
    write('new.csv', ...rows);
    const env = { ...process.env, PYTHONPATH: join(installed, 'sdk/python') };
    return execFileSync(python, ['-c', predictor, model], { cwd, env, encoding: 'utf8' }).trim();
  }
  return { write, start, run, predict };
}

async function foundMarket() {
  const user = project();
  await user.run(command('chain init'));
  const port = await freeRange(12);
  const address = await user.start(`${command('chain start')} --port ${port}`).says(/\/ip4\/[\d.]+\/tcp\/\d+/u);
  const [, documented] = /(\/ip4\S+)/u.exec(guide)!;
  expect(address.replace(/\d+$/u, (used) => `${Number(used) - port + 4001}`)).toBe(documented);
  async function admit(name: string) {
    const node = user.start(`${command(`--net ${name}`).replace(documented!, address)} --timeout 400`);
    await node.says(/Waiting for \d+|Following/u);
    await user.run(`${command(`transfer ${name}/`)} --timeout 400`);
    return node;
  }
  return { ...user, admit };
}
type Market = Awaited<ReturnType<typeof foundMarket>>;

/** Ada is killed in her lease, and Bo waits for its end. */
async function postJob({ write, run, admit }: Market): Promise<void> {
  const rows = Array.from({ length: 400 }, (_, row) => {
    const [grams, skin] = [50 + ((row * 37) % 200), row % 3 === 0 ? 'rough' : 'smooth'];
    return [grams, skin, skin === 'rough' ? 'kiwi' : grams > 150 ? 'apple' : 'plum'].join();
  });
  write('fruit.csv', 'grams,skin,kind', ...rows);
  const ada = await admit('ada');
  const killed = ada.says(/Lease begun/u).then(() => ada.child.kill('SIGKILL'));
  await Promise.all([run(`${command('market post')} --timeout 400`), killed]);
  await admit('bo');
}

async function expectPaidModel({ run, predict }: Market): Promise<void> {
  await run(command('model fruit'));
  expect(predict('model.safetensors', 'skin,grams', 'rough,90', 'smooth,230', 'smooth,70')).toBe('kiwi apple plum');
  // Beside its stake Bo was given only 1,000 tokens, so the transfer needs the pay.
  const balance = async () => Number(JSON.parse(await run('chain account founder --json')).balance);
  const before = await balance();
  await run(`${command('--from provider')} --timeout 400`);
  expect(await balance()).toBe(before + 1_100);
}

async function expectLeasedModel({ write, run, predict, admit }: Market): Promise<void> {
  const persons = Array.from({ length: 600 }, (_, at) => `person-${at}`);
  const rows = persons.map((person, at) => [person, 60 + (at % 40), at % 40 < 20 ? 'well' : 'ill'].join());
  write('patients.csv', 'subject,pulse,outcome', ...rows);
  write('shape.yaml', 'label: outcome', 'classes: [well, ill]', 'columns: { pulse: { mean: 80, deviation: 12 } }');
  const use = '--purpose triage --data-product vitals --until 2090-01-01';
  await run(`privacy consent ${persons.join(' ')} ${use} --out consents.jsonl`);
  const clinic = await admit('clinic');
  await run(`${command('market offer')} --timeout 400`);
  const lease = async (words: string) => JSON.parse(await run(`${command(words)} --json --timeout 400`)).lease;
  await run(command('model LEASE').replace('LEASE', await lease('--rounds 5 ')));
  await run(command('privacy verify'));
  expect(predict('triage/model.safetensors', 'pulse', '62', '98')).toBe('well ill');
  const long = await lease('--rounds 500');
  await run(command('privacy revoke'));
  const { reason, done, refund } = JSON.parse(await run(`market model ${long} --json`, 20));
  expect([reason, Number(refund)]).toEqual(['consentRevoked', 100 * (500 - done)]);
  clinic.child.kill('SIGINT');
}

test('a table becomes a paid model through a kill, and leased data a verified one', async (context) => {
  needs(context, 'numpy');
  const market = await foundMarket();
  await postJob(market);
  // Ada's lease takes a minute to run out, which is time for the other half of the guide.
  await expectLeasedModel(market);
  await expectPaidModel(market);
});
