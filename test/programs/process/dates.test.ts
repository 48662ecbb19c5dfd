/** Texts of dates mean what they mean under Node, in a whole run and whatever the zone of the real machine is. */
import { execFileSync } from 'node:child_process';
import * as fc from 'fast-check';
import { expect, onTestFinished, test, vi } from 'vitest';
import { logOf, runPrograms } from '../../support/programs/programs.ts';

const oneOf = (list: string) => fc.constantFrom(...list.split('|'));
const day = oneOf(
  '2030-01-01|2021-03-28|2021-10-31|2021-3-7|2021/03/07|3/7/21|07-Mar-2021|March 7, 2021|7.3.2021|2021-02|2021|' +
    '+002021-03-07|0001-13-01|0099-01-01|2021-02-30|20210307|Dec 7|infinity|',
);
const time = oneOf('00:00:03.079|02:30|2:30:05|23:59:59.123456|24:00|1:05 PM|12:00am|25:00|');
const zone = oneOf(
  '||||Z|z|+00|-03|+05:30|-0330| +0100| -08:00| UTC| GMT+2| EST| pdt| CET| BC| (UTC)| (a (b) Z)| (a| ',
);
const texts = fc
  .tuple(oneOf('|||| |Sun, |GMT '), day, oneOf(' | |T|, '), time, zone, fc.nat(3))
  .map(([lead, first, gap, second, last, order]) =>
    [lead, ...(order === 0 ? [second, ' ', first] : [first, second && gap, second]), last].join(''),
  );

test('3,000 texts are read as Node reads them, in three zones', async () => {
  const app = `const texts = ${JSON.stringify(['2030-01-01 00:00:03.079', ...(await fc.sample(texts, { numRuns: 2_999 }))])};
    for (const zone of ['UTC', 'Europe/Berlin', 'America/St_Johns']) {
      process.env.TZ = zone;
      for (const text of texts.splice(0, 1000)) console.log(zone, [text], Date.parse(text), +new Date(text));
    }`;
  const real = execFileSync(process.execPath, { input: app, encoding: 'utf8', env: {} }).trimEnd().split('\n');
  expect(real.filter((line) => !line.endsWith('NaN')).length).toBeGreaterThan(1_000);

  vi.stubEnv('TZ', 'Asia/Kathmandu');
  onTestFinished(() => void vi.unstubAllEnvs());
  expect(logOf(await runPrograms({ app }), 'app-00')).toEqual(real);
});
