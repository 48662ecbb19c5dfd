/** `orrery check`, and `orrery run` of a model, as a user meets them. */
import { existsSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { walkModel } from '../../../../src/cli/verbs/results/ui-model.ts';
import { blocksOf, readCases } from '../../../docs/pages.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { orrery, RecordingEngine } from '../../console.ts';

const example = 'examples/two-phase-commit.ts';

/** A model file of a test's own: a counter that must not come to `limit`. */
function counterFile(folder: string, more = ''): string {
  const source = `
    import { defineModel } from ${JSON.stringify(new URL('../../../../src/checker/model-file.ts', import.meta.url).href)};
    export default defineModel({
      name: 'counter', about: 'Counts up to nine.',
      parameters: {
        limit: { about: 'what it must not come to', default: 3, min: 1, max: 20 },
        loud: { about: 'whether it throws there', default: false },
        way: { about: 'how it counts', default: 'up', oneOf: ['up', 'down'] },
      },
      build: ({ limit, loud, way }) => ({
        init: () => [way === 'up' ? 0 : 9],
        actions: (state) => (state < 9 ? ['one', 'none'] : []),
        next: (state, action) => {
          if (loud && state === limit) throw new Error('too loud');
          return action === 'one' ? state + 1 : null;
        },
        properties: [{ name: 'small', kind: 'always', holds: (state) => loud || state < limit, because: (state) => state + ' is not' }],
        actionText: (action) => 'add ' + action,
        describe: (state) => ({ count: String(state) }),
        ${more}
      }),
    });`;
  const file = join(folder, 'counter.ts');
  writeFileSync(file, source);
  return file;
}

describe('orrery check', () => {
  it('finds a shipped example from a folder that has none', async () => {
    const before = process.cwd();
    process.chdir(temporaryFolder());
    onTestFinished(() => process.chdir(before));
    const check = (file: string) => orrery(['check', file, '--quiet'], new RecordingEngine());
    expect((await check(example)).exitCode).toBe(0);
    expect((await check('examples/absent.ts')).words).toEqual(['examples/absent.ts does not exist']);
  });

  it('sets a word or a number that was declared without a range', async () => {
    const file = counterFile(temporaryFolder());
    writeFileSync(file, readFileSync(file, 'utf8').replaceAll(/, (?:min|oneOf):[^}]*/gu, ''));
    const { words } = await orrery(['check', file, '--set', 'way=down', '--set', 'limit=30']);
    expect(words).toEqual(['Checking counter limit=30 loud=false way=down.']);
  });

  it('ends with a line of counts, and 0 where everything holds', async () => {
    const { exitCode, results, words } = await orrery(['check', example]);
    expect({ exitCode, words }).toEqual({ exitCode: 0, words: ['Checking two-phase-commit managers=3.'] });
    expect(results).toEqual([
      'always     no manager commits what another aborts: holds',
      'sometimes  all managers commit: seen, after 10 steps',
      'sometimes  all managers abort: seen, after 3 steps',
      'check=pass model=two-phase-commit unique=288 states=1146 depth=10 wall=0.000',
    ]);
  });

  it('takes parameters, order, symmetry and reduction', async () => {
    const last = async (...flags: string[]): Promise<string | undefined> =>
      (await orrery(['check', example, '--quiet', ...flags])).results.at(-1);
    expect(await last('--set', 'managers=5', '--symmetry')).toContain('check=pass model=two-phase-commit unique=314 ');
    expect(await last('--order', 'dfs')).toContain('unique=288 states=1146 ');
    expect(await last('--set', 'managers=5', '--reduction')).toMatch(/check=pass .* unique=(?:[1-4]\d{3}) /u);
    expect(await last('--states', '100')).toContain('check=bounded model=two-phase-commit unique=100 ');
    expect(await last('--depth', '2')).toMatch(/check=bounded .* depth=2 /u);
  });

  it('tells the shortest way to what fails, ends with 20, and keeps it in a folder', async () => {
    const folder = temporaryFolder();
    const file = counterFile(folder);
    const out = join(folder, 'checked');
    const { exitCode, results } = await orrery(['check', file, '--out', out]);
    expect(exitCode).toBe(20);
    const replay = `npx orrery run ${file} --path 0/0/0/0`;
    expect(results).toEqual([
      'always     small: FAILS, after 3 steps: 3 is not',
      '',
      'How "small" fails:',
      '  0  count: 0',
      '  1  add one  →  count: 0 → 1',
      '  2  add one  →  count: 1 → 2',
      '  3  add one  →  count: 2 → 3',
      `  again: ${replay}`,
      'check=fail model=counter unique=4 states=4 depth=3 wall=0.000',
    ]);
    expect(readFileSync(join(out, 'counterexamples/small/path.txt'), 'utf8')).toContain(replay);
    expect(JSON.parse(readFileSync(join(out, 'check.json'), 'utf8'))).toMatchObject({
      check: 'fail',
      unique: 4,
      parameters: { limit: 3 },
    });
    const again = await orrery(['run', file, '--path', '0/0/0/0']);
    expect(again.exitCode).toBe(20);
    expect(again.results).toContain('always     small: FAILS after step 3: 3 is not');
    expect(again.results.at(-1)).toBe(
      'verdict=fail scenario=counter seed=1 world=model trace=- id=- events=3 virtual=0.000000 wall=0.000',
    );
    expect((await orrery(['check', file, '--out', out, '--set', 'limit=20'])).exitCode).toBe(0);
    expect(readdirSync(out)).toEqual(['check.json']);
    expect((await orrery(['check', file, '--out', folder])).exitCode).toBe(2);
  });

  it('writes a scenario where the model can tell one, and says so where it cannot', async () => {
    const folder = temporaryFolder();
    const file = counterFile(
      folder,
      `scenarioOf: (path, property, modelImport) => (limit === 3
      ? { files: new Map([['scenario.yaml', path.steps.length + ' steps to ' + property + ' of ' + modelImport]]) }
      : { refused: 'counting has no world' }),`,
    );
    const out = join(folder, 'checked');
    const told = await orrery(['check', file, '--out', out, '--quiet']);
    const scenario = join(out, 'counterexamples/small/scenario.yaml');
    expect(readFileSync(scenario, 'utf8')).toBe('3 steps to small of ../../../counter.ts');
    expect(told.words).toEqual([`How "small" fails, as a scenario: npx orrery run ${scenario}`]);
    const untold = await orrery(['check', file, '--out', out, '--quiet', '--set', 'limit=4']);
    expect(untold.words).toEqual([
      'No scenario was written for the path on which "small" fails: counting has no world',
    ]);
    expect(existsSync(scenario)).toBe(false);
  });

  it('prints one line of JSON when asked', async () => {
    const { exitCode, results } = await orrery(['check', counterFile(temporaryFolder()), '--json', '--quiet']);
    expect([exitCode, results.length]).toEqual([20, 1]);
    expect(JSON.parse(results[0]!)).toMatchObject({
      check: 'fail',
      model: 'counter',
      order: 'bfs',
      symmetry: false,
      reduction: false,
      unique: 4,
      states: 4,
      depth: 3,
      properties: [
        { name: 'small', kind: 'always', verdict: 'fails', because: '3 is not', path: { numbers: '0/0/0/0' } },
      ],
    });
  });

  it('ends with 21 where the model throws, and says where', async () => {
    const { exitCode, results } = await orrery([
      'check',
      counterFile(temporaryFolder()),
      '--set',
      'loud=true',
      '--quiet',
    ]);
    expect(exitCode).toBe(21);
    expect(results).toContainEqual(
      expect.stringMatching(/^The model threw: Error: too loud at counter.ts:.*, in `\w+` of/u),
    );
    expect(results).toContain('  3  add one  →  count: 2 → 3');
    expect(results.at(-1)).toMatch(/^check=crash model=counter unique=4 /u);
  });

  it('ends with 21 where the model throws while it is told, or gives other answers when asked again', async () => {
    const throwing = counterFile(temporaryFolder(), 'describe: () => { throw new Error("no words"); },');
    expect(await orrery(['check', throwing, '--quiet'])).toMatchObject({
      exitCode: 21,
      results: [
        '',
        expect.stringMatching(/^The model threw: Error: no words .* in `describe` of the model$/u),
        expect.stringMatching(/^check=crash model=counter unique=4 /u),
      ],
    });
    let fickle =
      'next: (state) => { globalThis.asked = (globalThis.asked ?? 0) + 1; return globalThis.asked > 6 ? null : state + 1; },';
    fickle = (await orrery(['check', counterFile(temporaryFolder(), fickle), '--quiet'])).results.join('\n');
    expect(fickle).toContain('counter is not deterministic');
  });

  it.each([
    [
      'a parameter that there is not',
      ['--set', 'limits=4'],
      'the model has no parameter "limits"; did you mean "limit"?',
    ],
    ['a number out of its range', ['--set', 'limit=21'], 'limit is a whole number from 1 to 20'],
    ['a switch that is neither', ['--set', 'loud=maybe'], 'loud is true or false'],
    ['a word that is not listed', ['--set', 'way=round'], 'way is one of up, down'],
    ['no value', ['--set', 'limit'], 'expected NAME=VALUE'],
    ['symmetry that is not declared', ['--symmetry'], 'counter declares no symmetry'],
  ])('refuses %s in words, with 2', async (_, flags, message) => {
    const { exitCode, results, words } = await orrery(['check', counterFile(temporaryFolder()), '--quiet', ...flags]);
    expect(exitCode).toBe(2);
    expect(words.join('\n')).toContain(message);
    expect(results).toEqual(['check=invalid model=counter unique=0 states=0 depth=0 wall=0.000']);
  });

  it('refuses a file that is no model, a missing one, and a flag that there is not', async () => {
    const folder = temporaryFolder();
    writeFileSync(join(folder, 'other.ts'), 'export default 3;');
    writeFileSync(join(folder, 'broken.ts'), 'throw new Error("at once");');
    const words = async (...argv: string[]): Promise<string> => {
      const ended = await orrery(['check', ...argv]);
      expect([ended.exitCode, ended.results]).toEqual([
        2,
        ['check=invalid model=- unique=0 states=0 depth=0 wall=0.000'],
      ]);
      return ended.words.join('\n');
    };
    expect(await words(join(folder, 'other.ts'))).toContain(
      'has no model: its default export must come from defineModel',
    );
    expect(await words(join(folder, 'broken.ts'))).toContain('cannot be imported: at once');
    expect(await words(join(folder, 'missing.ts'))).toContain('does not exist');
    expect(await words(example, '--symetry')).toContain('did you mean --symmetry?');
  });
});

describe('a design without roles', () => {
  it('fails with a lock that is taken in two steps, and passes with one step', async () => {
    const shown = blocksOf(readCases('checking'), 'ts')[0]!;
    const file = join(temporaryFolder(), 'lock.ts');
    writeFileSync(file, shown);
    const [racing, atomic] = [await orrery(['check', file]), await orrery(['check', file, '--set', 'atomic=true'])];
    expect([racing.exitCode, atomic.exitCode]).toEqual([20, 0]);
    expect(racing.results.at(-1)).toContain('check=fail model=lock unique=8 states=10 depth=4 ');
  });
});

describe('orrery run of a model', () => {
  it('walks one path by its seed, again the same, and says how it is shown', async () => {
    const walk = (seed: string) => orrery(['run', example, '--seed', seed, '--steps', '8']);
    const [first, second, other] = [await walk('7'), await walk('7'), await walk('8')];
    expect(first).toEqual(second);
    expect(other.results).not.toEqual(first.results);
    expect(first.exitCode).toBe(0);
    expect(first.words).toEqual([`Again: npx orrery run ${example} --seed 7 --steps 8`]);
    expect(first.results.at(-1)).toMatch(
      /^verdict=pass scenario=two-phase-commit seed=7 world=model trace=- id=- events=8 /u,
    );
    const path = first.results.find((line) => line.startsWith('path '))!.slice('path '.length);
    const byPath = await orrery(['run', example, '--path', path]);
    expect(byPath.results.slice(0, -1)).toEqual(first.results.slice(0, -1));
  });

  it('prints one line of JSON when asked', async () => {
    const { results } = await orrery(['run', example, '--path', '0/0', '--json']);
    expect(results).toHaveLength(1);
    expect(JSON.parse(results[0]!)).toMatchObject({
      verdict: 'pass',
      model: 'two-phase-commit',
      path: { numbers: '0/0' },
    });
  });

  it.each([
    [['--path', '0/99'], 'there is no action 99 at step 1'],
    [['--path', 'zero'], 'expected numbers with slashes'],
    [['--world', 'sim'], '--world applies only to scenarios'],
    [['--set', 'managers=0'], 'managers is a whole number from 1 to 12'],
  ])('refuses %s in words', async (flags, message) => {
    const { exitCode, results, words } = await orrery(['run', example, ...flags]);
    expect(exitCode).toBe(2);
    expect(words.join('\n')).toContain(message);
    expect(results.at(-1)).toMatch(/^verdict=invalid /u);
  });

  it('follows a path of release 1f64f5b0 through roles on an unordered network', async () => {
    const path = '0/1/1/1/1/1/0/1/0/0/0/0/0/1/0/1/1/0/0/0/1/0/0/0/0';
    const { results } = await orrery(['run', 'examples/abd.ts', '--path', path]);
    expect(results).toContain('sometimes  somebody got what somebody put: came true after step 20');
    expect(results.join('\n')).toContain('24  abd-server-01 → register-client-00: GetDone');
  });

  it('leaves its flags to models', async () => {
    const { exitCode, words } = await orrery(['run', 'scenarios/kill-five-workers.yaml', '--steps', '3']);
    expect(exitCode).toBe(2);
    expect(words.join('\n')).toContain('--steps applies only to models');
  });
});

describe('orrery ui', () => {
  it('says where its pages are, and ends with 0 when it is interrupted', async () => {
    const interruption = new AbortController();
    const results: string[] = [];
    const terminal = {
      result: (line: string) => {
        results.push(line);
        interruption.abort();
      },
      bytes: async () => {},
      words: () => {},
      nowMs: () => 0,
      environment: {},
      interrupted: interruption.signal,
    };
    const exitCode = await walkModel(
      example,
      { set: ['managers=2'], port: 0 },
      { terminal, engine: async () => new RecordingEngine() },
    );
    expect({ exitCode, results }).toEqual({
      exitCode: 0,
      results: [expect.stringMatching(/^ui=http:\/\/127\.0\.0\.1:\d+\/ model=two-phase-commit$/u)],
    });
  });

  it('refuses what is no model, and no port', async () => {
    expect((await orrery(['ui', 'missing.ts'])).words).toEqual(['missing.ts does not exist']);
    expect((await orrery(['ui', example, '--port', '70000'])).exitCode).toBe(2);
  });
});
