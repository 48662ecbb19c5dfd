import { expect, test } from 'vitest';
import { checkSteadiness } from './steady-rules.ts';
import { parseSource } from './syntax.ts';

const findingsOf = (text: string, path = 'test/a.test.ts') => checkSteadiness(parseSource({ path, text }));

test.each([
  ['await sleep(50);', 'delay'],
  ['for (const piece of pieces) await new Promise((done) => setTimeout(done, 50));', 'delay'],
  ['await page.waitForTimeout(50);', 'delay'],
  ['await expect.poll(read).toBe(1);', 'time-out'],
  ['await vi.waitUntil(isDone, { timeout: 5_000 });', 'time-out'],
  ['run(AbortSignal.timeout(1_500));', 'time-out'],
  ["it.each(cases)('a', () => {}, 60_000);", 'time-out'],
  ["test('a', { timeout: 60_000 }, () => {});", 'time-out'],
  ['expect(performance.now() - begun).toBeLessThan(10);', 'real time'],
  ['const tookMs = Date.now() - begun;\nexpect(tookMs).toBeLessThan(10);', 'real time'],
  ['createServer().listen(8_080);', 'port'],
  ['async function freePort() {}', 'port'],
  ['shuffle(Math.random);', 'draw'],
  ["import { randomInt as draw } from 'node:crypto';", 'draw'],
  ['crypto.getRandomValues(bytes);', 'draw'],
  ['fc.resetConfigureGlobal();', 'draw'],
  ["test('a', () => { fc.assert(holds); });", 'not awaited'],
  ['expect(() => fc.assert(holds)).not.toThrow();', 'not awaited'],
  ['expect(fc.assert(holds)).toBeDefined();', 'not awaited'],
  ["import { assert } from 'fast-check';", 'not awaited'],
  ["test('a', () => run('--world', 'memory', '--set', 'network.loss=2%'));", 'live run'],
])('%s is found in a test, and only there', (text, words) => {
  expect(findingsOf(`// Zoë\n${text}`)).toMatchObject([{ what: expect.stringContaining(words) }]);
  expect(findingsOf(text, 'bench/a.ts')).toEqual([]);
});

test.each([
  'while (!isDone()) await sleep(5);',
  'await expect.poll(read, patiently).toBe(1);',
  'await fc.assert(holds); await expect(fc.assert(fails)).rejects.toThrow();',
  "test('a', () => {}, 1_200_000);",
  'expect(performance.now() - begun).toBeGreaterThan(10);',
  'server.listen(0); other.listen(await freePort());',
  "const role = 'Math.random() + sleep(1)';",
  "test('a', () => run('--set', 'network.loss=2%'));",
])('%s is allowed', (text) => {
  expect(findingsOf(text)).toEqual([]);
});
