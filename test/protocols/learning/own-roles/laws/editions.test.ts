/** When a law fails a run and when it warns, and that laws change nothing else of a run. */
import { always, protocol, role } from 'orrery';
import { expect, test } from 'vitest';
import { faults, listSentences, listWarnings, runPlain, runWithLaws } from './runs.ts';
import { makeStar } from './star.ts';

const twice = makeStar(['keepsByArrival']);
const sentence = 'round 2 counts the update of device-00 twice';
const name = 'no update counts twice in one sum';

test('a learned law fails a run from edition 7 on, and before that it warns and keeps the trace', async () => {
  const roles = makeStar(['forgetsRound']);
  expect((await runWithLaws(roles, { faults: faults.serverRestart })).verdict).toBe('fail');

  const words = { edition: 6, faults: faults.serverRestart };
  const [earlier, plain] = [await runWithLaws(roles, words), await runPlain(roles, words)];
  expect([earlier.verdict, earlier.trace]).toEqual(['pass', plain.trace]);
  expect(listWarnings(earlier)).toEqual([
    expect.stringMatching(/as round 0\. .* From edition 7 on, this fails the run$/u),
  ]);
  expect(listWarnings(plain)).toEqual([]);
  expect(plain.observations.filter(({ kind }) => kind.startsWith('orrery-note'))).toEqual([]);
});

test.each([6, 7])(
  'a run of edition %i that has learned nothing warns of an update that counts twice',
  async (edition) => {
    const { verdict, execution } = await runPlain(twice, { edition, faults: faults.slowAnswer });
    expect(verdict).toBe('pass');
    expect(execution.outcome.warnings).toContainEqual(expect.stringMatching(`^warning: ${sentence}`));
  },
);

test('a scenario can state a law, or expect it to break, in any edition', async () => {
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
