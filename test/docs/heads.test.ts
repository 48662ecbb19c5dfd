/** No guide begins with an untested command, and a wrong output would be noticed. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { repositoryRoot } from '../tidy/sources.ts';
import { findMissingLines, mustSucceed, readFiles, readHead, readPlainWords } from './examples.ts';
import { preparedGuides } from './heads-prepared.ts';
import { continuingGuides, followedGuides, followedSystemGuides, otherGuides } from './heads.ts';
import { readPages } from './pages.ts';

test('heads.ts names a test for each guide that has commands', () => {
  const guides = [...readPages(repositoryRoot)]
    .filter(([, text]) => readHead(text).commands.length > 0)
    .flatMap(([path]) => /^docs\/((?:start|guides|learning|operate)\/.*)\.md$/u.exec(path)?.[1] ?? []);
  const named = [followedGuides, continuingGuides, preparedGuides, otherGuides].flatMap((list) => Object.keys(list));
  expect(named.filter((guide) => !guide.includes('#')).toSorted()).toEqual(guides.toSorted());
  expect(Object.keys(followedGuides)).toEqual(expect.arrayContaining(Object.values(continuingGuides)));
  for (const [guide, file] of Object.entries(otherGuides)) {
    const source = readFileSync(join(repositoryRoot, 'test', file), 'utf8');
    for (const part of ['readHead(', `docs/${guide.split('#')[0]}.md`]) expect(source).toContain(part);
  }
});

test('heads.ts names each guide of a system that begins with the run of a scenario', () => {
  const guides = [...readPages(repositoryRoot)]
    .filter(([, text]) => readHead(text).commands[0]?.line.includes('orrery run '))
    .flatMap(([path]) => /^docs\/(systems\/.*)(?<!README)\.md$/u.exec(path)?.[1] ?? []);
  expect(guides).toContain('systems/swarm/gossip-averaging');
  expect(Object.keys(followedSystemGuides)).toEqual(expect.arrayContaining(guides));
});

test('files, commands and output are read, and other output does not pass', () => {
  const page = '```yaml\nname: a\n```\n\n```sh\nnpx orrery run a  # PASS\n```\n\n```text\n3 rounds … loss 0.1\n```\n';
  const { commands, shown } = readHead(page);
  expect(readFiles(page)).toEqual([['a.yaml', 'name: a\n']]);
  expect(commands).toEqual([{ line: 'npx orrery run a', shown: ['PASS'] }]);
  expect(findMissingLines(shown, '3 rounds, loss\n  0.1')).toEqual([]);
  expect(findMissingLines(shown, '3 rounds, loss 0.2')).toEqual(['3 rounds … loss 0.1']);
});

test.each([
  ['3 rounds', '(3 rounds)', '13 rounds'],
  ['fail 1', 'fail 1.', 'fail 12'],
  ['accuracy 0 …', 'accuracy 0, loss 2', 'accuracy 0.9'],
  ['trace=57… (a)', 'trace=578 (a)', '(a) trace=578'],
])('"%s" stands for "%s", and not for "%s"', (line, right, wrong) => {
  expect([right, wrong].map((printed) => findMissingLines([line], printed))).toEqual([[], [line]]);
});

test("a command must succeed if its page shows no output, or a training's figures", () => {
  const outputs = [[], ['…'], ['…', '  3 rounds · loss 0.1'], ['  3 rounds · loss 9', 'verdict=fail']];
  expect(outputs.map(mustSucceed)).toEqual([true, true, true, false]);
});

test.each([
  [`npx orrery run a --set "b={c: 5%}" --set 'd=["e"]'`, ['run', 'a', '--set', 'b={c: 5%}', '--set', 'd=["e"]']],
  ['orrery run "$NAME"', undefined],
  ['npx orrery run a > b', undefined],
  ['npx orrery-node a.mjs', undefined],
])('the arguments of %s without a shell are %j', (line, words) => {
  expect(readPlainWords(line)).toEqual(words);
});
