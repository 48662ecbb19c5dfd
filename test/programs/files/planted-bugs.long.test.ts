/** The usual mistakes with files, each beside a sound twin. */
import { describe, expect, test } from 'vitest';
import { run } from './run.ts';

/** Counts up, and says so once `store` has returned. After a restart it says what `load` finds. */
const counter = (store: string, load: string): string => `
  const read = () => (fs.existsSync('state') ? fs.readFileSync('state', 'utf8') : '');
  const syncFolder = () => fs.fsyncSync(fs.openSync('.'));
  if (Date.now() > Date.parse('2030-01-01T00:00:01Z')) {
    try { console.log('found', ${load}); } catch { console.log('found nonsense'); }
  } else for (let n = 1; n <= 5; n += 1) { ${store}; console.log('stored', n); await sleep(10); }`;

const line = `JSON.stringify({ n, padding: '.'.repeat(700) }) + '\\n'`;
const lastOf = (lines: string): string => `${lines}.map((line) => JSON.parse(line)).at(-1)?.n`;
const appended = `await fsp.appendFile('state', ${line}`;
const [whole, parsed] = [`read().split('\\n').slice(0, -1)`, 'JSON.parse(read())'];
const replace = (options: string): string =>
  `await fsp.writeFile('new', String(n), ${options}); await fsp.rename('new', 'state')`;
const safely = counter(`${replace('{ flush: true }')}; syncFolder()`, parsed);

const isLast = (found: string): boolean => found === 'found 5';
const isSense = (found: string): boolean => found !== 'found nonsense';

describe.each([
  {
    bug: 'an answer before fsync',
    planted: counter(`${appended})`, lastOf(whole)),
    twin: counter(`${appended}, { flush: true })`, lastOf(whole)),
    isRight: isLast,
  },
  { bug: 'a rename of an unsynced file', planted: counter(`${replace('{}')}; syncFolder()`, parsed), isRight: isSense },
  { bug: 'a rename without fsync of the folder', planted: counter(replace('{ flush: true }'), parsed) },
  { bug: 'a write in place', planted: counter(`fs.writeFileSync('state', String(n))`, parsed), isRight: isSense },
  {
    bug: 'trust in the tail of a log',
    planted: counter(`${appended})`, lastOf(`read().split('\\n').filter(Boolean)`)),
    twin: counter(`${appended})`, lastOf(whole)),
    isRight: isSense,
  },
])('$bug', ({ planted, twin = safely, isRight = isLast }) => {
  /** Each node draws its own outcome. */
  async function foundAfter(fault: string, program: string, count: number): Promise<string[]> {
    const faults = [{ at: '2s', [fault]: { app: `0..${count - 1}` }, restart: '1s' }];
    const { observations } = await run(program, faults, { nodes: { app: count } });
    const found = observations.map(({ data }) => String(data['line'])).filter((one) => one.startsWith('found'));
    expect(found).toHaveLength(count);
    return found;
  }

  test('shows after some power failures, never in its sound twin, and never after a kill', async () => {
    expect(new Set((await foundAfter('powerOff', planted, 12)).map(isRight))).toEqual(new Set([true, false]));
    expect((await foundAfter('powerOff', twin, 12)).every(isRight)).toBe(true);
    expect(await foundAfter('kill', planted, 2)).toEqual(['found 5', 'found 5']);
  });
});
