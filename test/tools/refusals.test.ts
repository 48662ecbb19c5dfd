/** The reference of refusal codes agrees with the source. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readRefusals } from '../../tools/reference/refusals-page.ts';
import { repositoryRoot } from '../tidy/sources.ts';

const refusingCall = /(?:\b(?:reject|decline|refuse|ActRefused|OperationDeclined)\((?:[\w.]+, )?|declined: )'(\w+)'/gu;
const refusalType = /type \w*(?:Refusal|Mishap) =([^;{]*);/gu;
/** Rules return their refusals. Single words are mostly states, so only compound ones count. */
const returnedCode = /(?:return|\?| :|reason:|refusal:|code:) '([a-z]+[A-Z][A-Za-z]+)'/gu;

/** Keys and outcomes that are written like codes. */
const otherWords = new Set(
  `allRounds byOwner byRequester clientMetrics clientTest endRead minimumStake probeEvery probeSpareEvery stakePerPower
  underWay withheldSecret exclusiveMaximum exclusiveMinimum notLeader allHonest finished wrap heldOut
  bandwidth jobs heldOutIsNew splitMark`.split(/\s+/u),
);

function findCodes(path: string, source: string): string[] {
  const text = source.replaceAll(/^\s*\/?\*.*/gmu, '');
  const capture = (pattern: RegExp): string[] => Array.from(text.matchAll(pattern), ([, found]) => found!);
  const hasRules = /^src\/(?:authoring|actors|protocols|host)\//u.test(path);
  return [
    ...capture(refusingCall),
    ...capture(refusalType).flatMap((union) => union.match(/(?<=')[\w-]+(?=')/gu) ?? []),
    ...(hasRules ? capture(returnedCode) : []),
  ];
}

/** The options of scenarios are refused by key, and the traps of contracts have their own page. */
const sources = globSync(
  'src/{actors,apps,authoring,crypto,faults,host,kernel,live,ml/tasks,protocols,simulator}/**/*.ts',
  {
    cwd: repositoryRoot,
  },
)
  .filter((path) => !/options\.ts$|\/vm\//u.test(path))
  .map((path) => ({ path, text: readFileSync(join(repositoryRoot, path), 'utf8') }));

const explained = new Set(
  Object.values(readRefusals()).flatMap((meanings) => Object.keys(meanings).flatMap((key) => key.split(' '))),
);

test('each way to refuse is recognised', () => {
  const text = "step.reject('a'); decline(id, 'b'); type XRefusal = 'c' | 'd'; return ok ? 'tooOld' : 'tooNew';";
  expect(findCodes('src/actors/x.ts', text)).toEqual(['a', 'b', 'c', 'd', 'tooOld', 'tooNew']);
});

test('every code has its meaning in tools/reference/refusals.yaml', () => {
  const unexplained = sources.flatMap(({ path, text }) =>
    findCodes(path, text)
      .filter((code) => !explained.has(code) && !otherWords.has(code))
      .map((code) => `${path}: ${code}`),
  );
  expect(unexplained).toEqual([]);
});

test('every explained code is in the source', () => {
  const words = new Set(sources.flatMap(({ text }) => text.match(/(?<=')[\w-]+(?=')|(?<=^ {2})\w+(?=:)/gmu) ?? []));
  expect([...explained].filter((code) => !words.has(code))).toEqual([]);
});
