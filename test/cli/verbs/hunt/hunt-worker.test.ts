/** `orrery hunt-worker`, and `hunt` with a queue, when they are asked wrongly: words, exit code 2, and no password. */
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { systems } from '../../../../src/actors/systems.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { orrery, RecordingEngine, type Ended } from '../../console.ts';

const secret = 'open-sesame';
const address = `postgres://ann:${secret}@127.0.0.1:1/hunts`;
const invalid = ['worker=invalid batches=0 runs=0 undelivered=0 wall=0.000'];

const wordsOf = ({ words }: Ended): string => words.join('\n');
const expectNoSecret = ({ words, results }: Ended): void =>
  expect([...words, ...results].join('\n')).not.toContain(secret);

describe('a worker', () => {
  it('without a queue, or with one that answers nobody, is refused', async () => {
    const without = await orrery(['hunt-worker']);
    expect(without).toEqual({
      exitCode: 2,
      results: invalid,
      words: ['orrery: no queue was given: use --queue postgres://… or the variable ORRERY_QUEUE'],
    });
    const environment = { ORRERY_QUEUE: address };
    const unreachable = await orrery(['hunt-worker', '--connect-within', '0s'], undefined, environment);
    expect(unreachable).toMatchObject({ exitCode: 2, results: invalid });
    expect(wordsOf(unreachable)).toBe(
      'orrery: no PostgreSQL answers at 127.0.0.1:1/hunts: connect ECONNREFUSED 127.0.0.1:1',
    );
  });

  it.each([
    ['an address of another form', ['hunt-worker', '--queue', address.replace('postgres', 'mysql')]],
    ['an address in the wrong place', ['hunt-worker', address]],
    ['a misspelt flag before it', ['hunt-worker', '--quue', address]],
    ['a misspelt verb', ['hunt-wroker', '--json', '--queue', address]],
    ['a password with odd letters', ['hunt-worker', '--queue', `postgres://ann:a/b${secret}@host/db`, 'more']],
    ['flags that exclude each other', ['hunt-worker', '--queue', address, '--once', '--idle', '1s']],
    ['a hunt of something else', ['hunt', '--json', '--seeds', '1..2', '--quue', address, 'scenarios/calm.yaml']],
    ['a password behind the question mark', ['hunt-worker', `postgres://host/db?password=${secret}`]],
  ])('with %s is refused, and its password is not repeated', async (_, argv) => {
    const ended = await orrery(argv);
    expect(ended.exitCode).toBe(2);
    expectNoSecret(ended);
  });
});

describe('a hunt', () => {
  it('leaves runs to workers only where there can be some', async () => {
    const ledger = join(temporaryFolder(), 'ledger.sqlite');
    const words = ['hunt', 'scenarios/calm.yaml', '--seeds', '1..2', '--jobs', '0', '--quiet', '--ledger', ledger];
    const engine = Object.assign(new RecordingEngine(), { systems });
    expect(wordsOf(await orrery(words, engine))).toBe(
      'orrery: --jobs 0 leaves all runs to the workers of a queue: set one with --queue',
    );
    expect(wordsOf(await orrery([...words, '--queue', 'pglite:queue'], engine))).toContain(
      'a PGlite queue serves this one only',
    );
  });
});
