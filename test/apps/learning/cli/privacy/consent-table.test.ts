/** The period of a person who has several rows in a table of consents. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { readConsenting } from '../../../../../src/apps/learning/cli/privacy/consent-table.ts';
import { temporaryFolder } from '../../../../support/temporary-folder.ts';

const [start, end] = ['2020-03-01', '2090-06-01'];

function read(rows: readonly string[]): ReturnType<typeof readConsenting> {
  const file = join(temporaryFolder(), 'consents.csv');
  writeFileSync(file, ['subject,consent,begins,ends', ...rows, ''].join('\n'));
  return readConsenting(file, { fromColumn: 'begins', untilColumn: 'ends' }, () => {});
}

it('a time that any row of a person gives is kept, whatever the other rows repeat or leave empty', () => {
  const forms = ['', start].flatMap((from) => ['', end].map((until) => ({ from, until })));
  const persons = forms.flatMap((first) => forms.flatMap((second) => forms.map((third) => [first, second, third])));
  // The rows of other persons stand between those of each person.
  const periods = read(
    [0, 1, 2].flatMap((row) => persons.map((own, person) => `p${person},yes,${own[row]!.from},${own[row]!.until}`)),
  );
  expect(periods.size).toBe(64);
  for (const [person, own] of persons.entries()) {
    expect(periods.get(`p${person}`), JSON.stringify(own)).toEqual({
      from: own.some(({ from }) => from !== '') ? `${start}T00:00:00Z` : undefined,
      until: own.some(({ until }) => until !== '') ? `${end}T00:00:00Z` : undefined,
    });
  }
});

it.each([
  ['start', `ada,yes,2020-03-02,${end}`],
  ['end', `ada,yes,${start},2090-06-02`],
  ['answer', `ada,no,${start},${end}`],
])('a row with another %s is refused, also after a row that gives no time', (_, other) => {
  const rows = [`ada,yes,${start},${end}`, 'ada,yes,,', other];
  expect(() => read(rows)).toThrow('an earlier row of ada states another consent');
  expect(() => read(rows.toReversed())).toThrow('an earlier row of ada states another consent');
});
