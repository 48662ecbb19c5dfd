/** When a law fails a run and when it warns, and that laws change nothing else of a run. */
import { always, protocol, role } from 'orrery';
import { expect, test } from 'vitest';
import { faults, listSentences, listWarnings, runPlain, runWithLaws } from './runs.ts';
import { makeStar } from './star.ts';

const twice = makeStar(['keepsByArrival']);
const sentence = 'round 2 counts the update of device-00 twice';
const name = 'no update counts twice in one sum';

test('a learned law fails a run, and changes nothing of a run that keeps it', async () => {
  const roles = makeStar(['forgetsRound']);
  const words = { faults: faults.serverRestart };
  const [broken, plain] = [await runWithLaws(roles, words), await runPlain(roles, words)];
  expect([broken.verdict, listWarnings(broken)]).toEqual(['fail', []]);
  expect([plain.verdict, listWarnings(plain)]).toEqual(['pass', []]);
  expect(plain.observations.filter(({ kind }) => kind.startsWith('orrery-note'))).toEqual([]);

  const kept = await runWithLaws(makeStar(), words);
  expect([kept.verdict, kept.trace]).toEqual(['pass', (await runPlain(makeStar(), words)).trace]);
});

test('a run that has learned nothing warns of an update that counts twice', async () => {
  const { verdict, execution } = await runPlain(twice, { faults: faults.slowAnswer });
  expect(verdict).toBe('pass');
  expect(execution.outcome.warnings).toContainEqual(expect.stringMatching(`^warning: ${sentence}`));
});

test('a scenario can state a law, or expect it to break', async () => {
  const stating = (line) => ({
    faults: faults.slowAnswer,
    expect: [line, { sometimes: 'round-finished' }],
  });
  expect(listSentences(await runPlain(twice, stating({ always: name })))).toEqual([sentence]);
  expect((await runPlain(twice, stating({ breaks: name }))).verdict).toBe('pass');
  expect((await runPlain(makeStar(), stating({ breaks: name }))).verdict).toBe('fail');
});

test("a user's expectation keeps its name if a law has the same", async () => {
  const watching = protocol('watching', { messages: {}, observations: { seen: {} } });
  const own = always(name, { protocol: watching, on: { seen: () => false } });
  const watcher = role('watcher', { protocol: watching, properties: [own], start: (node) => node.observe('seen', {}) });
  const { findings } = await runWithLaws([...makeStar(), watcher], { nodes: { server: 1, device: 5, watcher: 1 } });
  expect(findings).toMatchObject([{ property: name, node: 'watcher-00' }]);
});
