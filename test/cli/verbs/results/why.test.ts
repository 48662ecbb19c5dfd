/** `orrery why` as it is typed: what it prints, how it ends, and what it refuses. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { engine } from '../../../../src/cli/built-in-engine.ts';
import { findSection } from '../../../docs/sections.ts';
import { leaseFile, lentTwice } from '../../../support/bugs/lease-run.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { orrery, type Ended } from '../../console.ts';

const failing = [leaseFile, '--seed', String(lentTwice.seed), '--set', lentTwice.overrides![0]!];

const why = (...argv: readonly string[]): Promise<Ended> => orrery(['why', ...argv, '--quiet'], engine);

/** The last line, by its keys. */
function endOf({ results }: Ended): Record<string, string> {
  const line = results.at(-1) ?? '';
  return Object.fromEntries([...line.matchAll(/(\w+)=("[^"]*"|\S+)/gu)].map(([, key, value]) => [key!, value!]));
}

describe('a scenario that fails', () => {
  it('is told on one screen, with a last line of fixed form, and drawn', async () => {
    const folder = temporaryFolder();
    const picture = join(folder, 'why.svg');
    const ended = await why(...failing, '--svg', picture, '--out', join(folder, 'out'));
    expect(ended.exitCode, ended.words.join('\n')).toBe(0);
    expect(Object.keys(endOf(ended))).toEqual(['why', 'scenario', 'property', 'ancestors', 'shown', 'wall', 'certain']);
    expect(endOf(ended)).toMatchObject({
      why: 'told',
      scenario: 'lease',
      property: '"a lease has one borrower"',
      certain: '-',
    });
    expect(ended.results.length).toBeLessThanOrEqual(41);
    expect(ended.results.join('\n')).toContain('restored lease (lease=8)');
    expect(readFileSync(picture, 'utf8')).toMatch(/^<svg/u);
    expect(readFileSync(join(folder, 'out', 'why.svg'), 'utf8')).toBe(readFileSync(picture, 'utf8'));
    const graph = JSON.parse(readFileSync(join(folder, 'out', 'why.json'), 'utf8')) as { steps: unknown[] };
    expect(graph.steps).not.toEqual([]);
    expect(ended.results.filter((line) => /^ +\d+\.\d{6} /u.test(line))).toHaveLength(Number(endOf(ended)['shown']));
  });

  it('prints what the guide shows, and tests no fault with --seconds 0', async () => {
    const guide = readFileSync(new URL('../../../../docs/guides/failures.md', import.meta.url), 'utf8');
    const shown = /```console\n.*?\n(.*?)\n```/su.exec(findSection(guide, 'Asking why'))![1]!.split('\n');
    const { results } = await why(...failing);
    expect(shown.filter((line) => line !== '…' && !results.includes(line))).toEqual([]);
    expect((await why(...failing, '--seconds', '0')).results).toContain('1 of 1 fault not tested: give more --seconds');
  });

  it('is told as one line of JSON', async () => {
    const { results, exitCode } = await why(...failing, '--json');
    expect({ exitCode, lines: results.length }).toEqual({ exitCode: 0, lines: 1 });
    expect(JSON.parse(results[0]!)).toMatchObject({ why: 'told', verdict: 'fail', keys: ['lease=9'], certainty: null });
  });
});

describe('a run folder', () => {
  it('is told when it repeats, and ends with 24 and the first difference when it does not', async () => {
    const folder = join(temporaryFolder(), 'run');
    await orrery(['run', ...failing, '--out', folder, '--no-report', '--quiet'], engine);
    expect(endOf(await why(folder))).toMatchObject({ why: 'told', scenario: 'lease' });
    const file = join(folder, 'scenario.resolved.yaml');
    writeFileSync(file, readFileSync(file, 'utf8').replace(/^seed: 5$/mu, 'seed: 8'));
    const ended = await why(folder);
    expect(ended.exitCode).toBe(24);
    expect(endOf(ended)).toMatchObject({ why: 'differs' });
    expect(ended.words.join('\n')).toMatch(/does not repeat[\s\S]*headers differ at .*seed/u);
  });
});

it('says of a stored run that passed, without running it again, that there is nothing to explain', async () => {
  const folder = join(temporaryFolder(), 'run');
  await orrery(['run', leaseFile, '--seed', '1', '--out', folder, '--no-report', '--quiet'], engine);
  // With this seed, a second run would differ from the stored one.
  const file = join(folder, 'scenario.resolved.yaml');
  writeFileSync(file, readFileSync(file, 'utf8').replace(/^seed: 1$/mu, 'seed: 8'));
  const ended = await why(folder);
  expect(ended).toMatchObject({ exitCode: 2, words: ['orrery: the run passes: there is no failure to explain.'] });
  expect(endOf(ended)).toMatchObject({ why: 'nothing', scenario: 'lease' });
  expect((await why(folder, '--property', 'a lease has one borrower')).words[0]).toContain('or any other expectation');
});

describe('what cannot be told ends with 2', () => {
  it.each([
    ['a run that passes', [leaseFile, '--seed', '1'], /passes/u, 'nothing'],
    [
      'a property with another name',
      [...failing, '--property', 'a lease has one borrowers'],
      /it breaks "a lease has one borrower"/u,
      'nothing',
    ],
    ['no file', ['nowhere.yaml'], /nowhere\.yaml does not exist/u, 'invalid'],
    ['a folder that is no run', [join(leaseFile, '..')], /is not a run/u, 'invalid'],
    ['a seed with a folder', [join(leaseFile, '..'), '--seed', '3'], /go with a scenario file/u, 'invalid'],
  ])('%s', async (_, argv, words, end) => {
    const ended = await why(...argv);
    expect(ended.exitCode).toBe(2);
    expect(ended.words.join('\n')).toMatch(words);
    expect(endOf(ended)['why']).toBe(end);
  });

  it.each([
    ['--depth', '0'],
    ['--moments', '1.5'],
    ['--redraws', 'x'],
  ])('%s %s', async (flag, value) => {
    const ended = await why(...failing, flag, value);
    expect({ exitCode: ended.exitCode, lines: ended.results.length }).toEqual({ exitCode: 2, lines: 1 });
    expect(endOf(ended)).toMatchObject({ why: 'invalid', certain: '-' });
    expect(ended.words.join('\n')).toContain('whole number');
  });
});
