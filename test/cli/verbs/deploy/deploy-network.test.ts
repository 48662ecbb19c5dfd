/**
 * `orrery deploy` of live networks as a user meets it: keys that stay, no secret anywhere else, and refusals in words.
 */
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { systems } from '../../../../src/actors/systems.ts';
import { expectNoSecret } from '../../../deploy/network-plan.ts';
import { orreryHere } from '../../../support/orrery-here.ts';
import { checkWith } from '../../../support/platform.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { orrery, RecordingEngine } from '../../console.ts';

const engine = Object.assign(new RecordingEngine(), { systems });
const scenario = 'scenarios/kill-five-workers.yaml';

const deploy = (target: string, out: string, ...words: string[]) =>
  orrery(['deploy', scenario, '--target', target, '--out', out, ...words], engine);

/** What stands in the key files, by name: the line of base64 in PEM, and the token. */
function secretsIn(out: string): Map<string, string> {
  const textOf = (name: string): string =>
    readFileSync(join(out, 'keys', name), 'utf8').replaceAll(/^---.*$|\s/gmu, '');
  return new Map(
    readdirSync(join(out, 'keys'))
      .filter((name) => name !== '.gitignore')
      .map((name) => [name, textOf(name)]),
  );
}

describe.each(['compose', 'kubernetes'])('orrery deploy --target %s', (target) => {
  it('makes the keys for their owner alone, and writes no secret beside them', async () => {
    const out = join(temporaryFolder(), 'network');
    const { exitCode, words } = await deploy(target, out, '--set', 'nodes.worker=7');
    expect({ exitCode, words: words.slice(-2) }).toEqual({
      exitCode: 0,
      words: [
        `${out}/keys has the keys of 17 nodes, 17 of them new.`,
        `${out}/README.txt says what to do with the files.`,
      ],
    });
    const secrets = secretsIn(out);
    expect(secrets.size).toBe(18);
    checkWith('fileModes', () => {
      for (const name of secrets.keys()) expect(statSync(join(out, 'keys', name)).mode & 0o777).toBe(0o600);
    });
    expect(readFileSync(join(out, '.gitignore'), 'utf8')).toMatch(/^\*\.pem\n\*\.token$/mu);
    expect(readFileSync(join(out, 'Dockerfile.dockerignore'), 'utf8')).toMatch(
      /^\*\*\/\*\.pem$[^]*^\*\*\/\*\.token$/mu,
    );
    const files = readdirSync(out).filter((name) => name !== 'keys');
    for (const name of files) expectNoSecret(readFileSync(join(out, name), 'utf8'), [...secrets.values()]);
    expect(parse(readFileSync(join(out, 'node.yaml'), 'utf8'))).toMatchObject({ set: ['nodes.worker=7'] });
  });

  it('keeps the keys of the nodes that a network had', async () => {
    const out = join(temporaryFolder(), 'network');
    await deploy(target, out, '--set', 'nodes.worker=7');
    const before = secretsIn(out);
    expect((await deploy(target, out, '--set', 'nodes.worker=9')).words.join()).toContain(
      'the keys of 19 nodes, 2 of them new',
    );
    const after = secretsIn(out);
    expect(after.size).toBe(before.size + 2);
    for (const [name, secret] of before) expect(after.get(name)).toBe(secret);
  });
});

describe('orrery deploy of a live network', () => {
  it.each([
    ['systemd', 'csv:my.csv, label: kind', /^ {2}copy my\.csv beside scenario\.yaml in each .*network\/HOST,/mu],
    ['systemd', 'mnist', /^ {2}get t10k-images.* with orrery data fetch on each host/mu],
    ['compose', 'csv:my.csv, label: kind', /^ {2}put my\.csv into the folder of the image/mu],
    ['kubernetes', 'csv:my.csv, label: kind', /^ {2}put my\.csv into the folder of the image/mu],
  ])('says for %s where the data files of %s go', async (target, dataset, line) => {
    const folder = temporaryFolder();
    const [file, out] = [join(folder, 'own.yaml'), join(folder, 'network')];
    writeFileSync(
      file,
      `name: own\nnodes: { swarm-peer: 2 }\nswarm: { dataset: ${dataset} }\nexpect: [{ sometimes: round-evaluated }]\n`,
    );
    const { words } = await orrery(['deploy', file, '--target', target, '--out', out], engine);
    expect(words.join('\n')).toMatch(line);
    expect(readFileSync(join(out, 'README.txt'), 'utf8')).toMatch(line);
  });

  it('refuses what means nothing to the target, and makes no key', async () => {
    const out = join(temporaryFolder(), 'network');
    const refused = async (words: string, target: string, ...flags: string[]): Promise<void> => {
      const { exitCode, results, words: said } = await deploy(target, out, ...flags);
      expect({ exitCode, results }).toEqual({ exitCode: 2, results: [] });
      expect(said.join('\n')).toContain(words);
      expect(existsSync(out)).toBe(false);
    };
    const hunts = 'belongs to --target kubernetes-job, and --target';
    await refused(`--seeds ${hunts} compose writes a live network`, 'compose', '--seeds', '1..9');
    await refused(`--completions ${hunts} kubernetes writes a live network`, 'kubernetes', '--completions', '4');
    await refused('--storage belongs to --target kubernetes, and --target compose', 'compose', '--storage', '1Gi');
    const hunt = '--control-port belongs to --target compose, and --target kubernetes-job writes a hunt';
    await refused(hunt, 'kubernetes-job', '--control-port', '1');
    await refused('is not a quantity such as 512Mi or 1Gi', 'compose', '--memory', '4');
    await refused('leaves no port for the last client, which would have 65536', 'compose', '--control-port', '65535');
    const gap =
      'the numbers of client have a gap (0, 2), and a StatefulSet needs consecutive numbers: use --set nodes.client=2';
    await refused(gap, 'kubernetes', '--set', 'nodes.client=[0, 2]');
    await refused('is invalid and cannot be deployed', 'compose', '--set', 'nodes.nobody=3');
    const two = await orrery(['deploy', scenario, 'scenarios/calm.yaml', '--target', 'compose', '--out', out], engine);
    expect(two.words[0]).toContain('a live network runs one scenario: leave out scenarios/calm.yaml');
  });

  it('lays the key of each node, and no other, into its folder on its machine', async () => {
    const out = join(temporaryFolder(), 'network');
    const hosts = ['--host', 'a.example.org', '--host', 'b.example.org'];
    expect((await deploy('systemd', out, ...hosts)).exitCode).toBe(0);
    const key = join(out, 'b.example.org', 'worker-01', 'data', 'identity.pem');
    expect(readFileSync(key, 'utf8')).toBe(readFileSync(join(out, 'keys', 'worker-01.pem'), 'utf8'));
    checkWith('fileModes', () => expect(statSync(key).mode & 0o777).toBe(0o600));
    expect(existsSync(join(out, 'a.example.org', 'worker-01'))).toBe(false);
    const { words } = await deploy('systemd', out, '--host', '$(id)');
    expect(words.at(-1)).toContain('--host $(id) is not a host name');
  });

  it('keeps the settings that an operator added or changed, and names them', async () => {
    const out = join(temporaryFolder(), 'network');
    const file = join(out, '127.0.0.1', 'worker-01', 'node.yaml');
    await deploy('systemd', out, '--set', 'nodes.worker=7');
    writeFileSync(file, `${readFileSync(file, 'utf8').replace('log: json', 'log: text')}httpLimits: published\n`);
    const { words } = await deploy('systemd', out);
    expect(words).toContain(`Kept log, httpLimits in ${file}.`);
    const { httpLimits, log, set } = parse(readFileSync(file, 'utf8')) as Record<string, unknown>;
    expect([httpLimits, log, set]).toEqual(['published', 'text', undefined]);
  });

  it('says what to do outside a project', async () => {
    const words = ['deploy', resolve(scenario), '--target', 'systemd', '--out', 'net'];
    expect(await orreryHere(words, { folder: temporaryFolder() })).toMatchObject({
      exitCode: 2,
      stderr: expect.stringMatching(/no package\.json, and a deployment runs .*orrery init/u),
    });
  });

  it('finds the roles of a scenario where the image has them', async () => {
    const out = join(temporaryFolder(), 'network');
    const ring = await orrery(['deploy', 'examples/ring/lossy-ring.yaml', '--target', 'compose', '--out', out], engine);
    expect(ring.exitCode).toBe(0);
    const { set } = parse(readFileSync(join(out, 'node.yaml'), 'utf8')) as { set: string[] };
    expect(set[0]).toMatch(/^roles\.[a-z-]+=\/srv\/orrery\/examples\/ring\/[a-z-]+\.ts$/u);
  });
});
