/** The shipped models with an intruder, checked completely. A pass includes that honest peers finish. */
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { describe, expect, it } from 'vitest';
import handshake from '../../../examples/handshake.ts';
import needhamSchroeder from '../../../examples/needham-schroeder.ts';
import noisePayloads from '../../../examples/noise-payloads.ts';
import { patternNames, patterns } from '../../../src/crypto/noise-patterns.ts';
import { blocksOf, readCases } from '../../docs/pages.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { checkedWith } from './attacks.ts';

describe.each(['XX', 'XK'])('%s with two sessions', (pattern) => {
  it.each(['again', 'back', 'insider'])(
    'has no attack with second=%s, nor when static keys leak afterwards',
    (second) => {
      expect(checkedWith(handshake, { pattern, second, leak: 'afterwards' }).outcome).toBe('pass');
    },
  );
});

describe.each(patternNames)('the payloads of %s', (pattern) => {
  it('have the grades of the specification', () => {
    expect(checkedWith(noisePayloads, { pattern }).outcome).toBe('pass');
  });

  it.each(
    patterns[pattern].messages.flatMap(({ source, destination }, index) => [
      ...(source < 2 ? [{ raise: 'source', message: index + 1, property: 'agreement' }] : []),
      ...(destination < 5 ? [{ raise: 'destination', message: index + 1, property: 'secret' }] : []),
    ]),
  )('have no stronger $raise in message $message', async ({ property, ...values }) => {
    const check = checkedWith(noisePayloads, { pattern, ...values });
    expect(check.failed).toEqual([property]);
    expect(await check.replay(property, 'examples/noise-payloads.ts')).toEqual([property]);
  });
});

describe('Needham-Schroeder', () => {
  it('falls to the attack of Lowe', async () => {
    const check = checkedWith(needhamSchroeder, {});
    expect(check.story('agreement')).toEqual([
      expect.stringMatching(/^as party-00, the intruder forges Open .* for party-01$/u),
      expect.stringMatching(/^as party-02, the intruder passes Reply#\w+ to party-00/u),
      expect.stringMatching(/^as party-00, the intruder forges Confirm .* comes from key\(party-00\)$/u),
    ]);
    for (const property of ['secret', 'agreement']) {
      expect(await check.replay(property, 'examples/needham-schroeder.ts')).toEqual([property]);
    }
  });

  it('passes with his fix', () => {
    expect(checkedWith(needhamSchroeder, { fixed: true }).outcome).toBe('pass');
  });
});

describe('the network attacker of docs/guides/checking.md', () => {
  const page = readFileSync('docs/guides/checking.md', 'utf8');
  const orrery = (cwd: string, line: string) =>
    spawnSync(
      process.execPath,
      [
        resolve('bin/orrery.mjs'),
        ...line
          .split(' ')
          .slice(1)
          .map((word) => (word.startsWith('examples/') ? resolve(word) : word)),
      ],
      { cwd, encoding: 'utf8' },
    );

  it('shows commands that find an attack and replay it', () => {
    const folder = temporaryFolder();
    const [check, run] = /```sh\n(.*?)\n```/su
      .exec(page)![1]!
      .split('\n')
      .map((line) => orrery(folder, line));
    expect(check!.stdout).toContain('Budgets: messages=8 refusals=0 ownValues=1 leaks=0');
    expect(run!.stderr).toContain('peer-00 dialled peer-01, and both have finished with the intruder between them');
    const again = orrery(folder, `orrery run examples/handshake.ts ${/again: .*? (--.*)/u.exec(check!.stdout)![1]!}`);
    expect([check!.status, run!.status, again.status]).toEqual([20, 20, 20]);
  });

  it('finds the relay attack on a login, and passes its fix', () => {
    const folder = temporaryFolder();
    writeFileSync(join(folder, 'login.ts'), blocksOf(readCases('intruder'), 'ts')[0]!);
    expect(orrery(folder, 'orrery check login.ts --out attack').stdout).toContain('agreement: FAILS, after 2 steps');
    expect(orrery(folder, 'orrery run attack/counterexamples/agreement/scenario.yaml').stderr).toMatch(
      /✗ \w+: agreement/u,
    );
    expect(orrery(folder, 'orrery check login.ts --set named=true').status).toBe(0);
  });
});
