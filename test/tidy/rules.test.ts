/**
 * Tests of the rules themselves: each planted fault is found on its line, and the same words in
 * comments, strings and harmless places are not.
 */
import { describe, expect, test } from 'vitest';
import { formatFinding, type Finding } from './finding.ts';
import { findDeadFiles, findNodeBehind } from './import-graph.ts';
import { checkImports } from './import-rules.ts';
import { checkLiveIsGeneral, checkMechanisms } from './mechanism-rules.ts';
import { checkExplanations, checkLock, checkPins } from './package-rules.ts';
import { checkCode, checkText } from './shape-rules.ts';
import { isCode } from './sources.ts';
import { parseSource, type ParsedSource } from './syntax.ts';
import { checkWords } from './word-rules.ts';

const installed = new Set(['xstate', 'cbor-x', 'effect', 'commander', 'left-pad']);

/** All findings on one planted file. */
function judge(path: string, text: string): Finding[] {
  if (!isCode(path)) return checkText({ path, text });
  const source = parseSource({ path, text });
  const ofWords = [...checkWords(source), ...checkMechanisms(source), ...checkLiveIsGeneral(source)];
  return [...checkText(source), ...checkCode(source), ...ofWords, ...checkImports(source, installed)];
}

/** A folder of planted files, by path. */
function plant(files: Readonly<Record<string, string>>): Map<string, ParsedSource> {
  return new Map(Object.entries(files).map(([path, text]) => [path, parseSource({ path, text })]));
}

/** Each row: where, what is written there, and what must be said about it. */
const planted: readonly (readonly [path: string, text: string, said: RegExp])[] = [
  // Directions between folders, for every kind of import.
  ['src/kernel/a.ts', "import { x } from '../crypto/x.ts';", /:1: src\/kernel imports .* from src\/crypto/u],
  ['src/protocols/a.ts', "import type { X } from '../actors/x.ts';", /src\/protocols imports .* from src\/actors/u],
  ['src/actors/a.ts', "const x = await import('../host/step.ts');", /src\/actors imports .* from src\/host/u],
  ['src/actors/a.ts', "let x: import('../run/result.ts').X;", /src\/actors imports .* from src\/run/u],
  ['src/judge/a.ts', "export { x } from '../simulator/x.ts';", /src\/judge imports .* from src\/simulator/u],
  ['src/simulator/a.ts', "export * from '../live/node/x.ts';", /src\/simulator imports .* from src\/live\/node/u],
  [
    'src/live/node/a.ts',
    "import { x } from '../../simulator/x.ts';",
    /src\/live\/node imports .* from src\/simulator/u,
  ],
  ['src/simulator/a.ts', "import '../judge/trace.ts';", /src\/simulator imports .* from src\/judge/u],
  ['src/run/a.ts', "import { x } from '../../test/support/x.ts';", /src\/run imports .* from test\/support/u],
  ['src/run/a.ts', "import x from '../../scenarios/x.ts';", /src\/run imports .* from outside of every folder/u],
  ['src/run/a.ts', "import { x } from './x';", /\.\/x has no ending/u],
  // The framework reaches neither ml nor a system.
  ['src/live/service/a.ts', 'export const trainingId = 1;', /:1: src\/live speaks of "training"/u],
  ['src/run/a.ts', "import { x } from '../ml/x.ts';", /:1: the framework imports src\/ml\/x\.ts; instead: move/u],
  ['src/protocols/a.ts', "import type { X } from '../ml/x.ts';", /the framework imports src\/ml/u],
  ['src/actors/a.ts', "export { x } from '../ml/x.ts';", /the framework imports src\/ml/u],
  ['src/authoring/actors/adversaries/a.ts', "let x: import('../../../ml/x.ts').X;", /the framework imports src\/ml/u],
  ['src/scenario/a.ts', "const x = await import('../ml/x.ts');", /the framework imports src\/ml/u],
  ['src/protocols/a.ts', "import { x } from './learning/x.ts';", /the framework imports src\/protocols\/learning/u],
  ['src/host/a.ts', "import { x } from '../actors/new/x.ts';", /the framework imports src\/actors\/new/u],
  ['src/cli/a.ts', "import { x } from '../apps/chain/x.ts';", /the framework imports src\/apps/u],
  ['src/testing/a.ts', "import { x } from '../index.ts';", /the framework imports src\/index\.ts/u],
  // Second copies of a mechanism.
  ['src/ml/a.ts', 'const x = new WebAssembly.Instance(y);', /second use of WebAssembly\.Instance.*web-assembly/u],
  ['src/cli/a.ts', "import { rename as move } from 'node:fs/promises';", /second use of rename.*whole-file/u],
  ['src/cli/a.ts', "import { posixShellWord } from '../kernel/text/plain-words.ts';", /platform\/user-shell/u],
  ['src/cli/a.ts', "import { registerHooks } from 'node:module';", /platform\/newer-node/u],
  ['src/cli/a.ts', 'fs.renameSync(x, y);', /second use of fs\.renameSync/u],
  ['src/cli/a.ts', "import { LiveNode } from '../live/node/host/live-node.ts';", /second use of LiveNode/u],
  ['src/apps/a.ts', "import { trainLocally } from '../ml/training/local-training.ts';", /learner\/training/u],
  ['src/apps/a.ts', 'trainTask.run(input, context);', /second use of trainTask\.run/u],
  ['src/apps/a.ts', 'step.compute(trainPrivatelyTask.name, key, input);', /learner\/row-access/u],
  ['src/apps/a.ts', "step.compute('learning/train', key, input);", /learner\/row-access/u],
  ['src/apps/a.ts', "import { openRows } from '../protocols/personal-data/store.ts';", /learner\/persons/u],
  ['src/apps/a.ts', "import { isSuspect } from './suspicion.ts';", /learner\/silence/u],
  // Node, and libraries out of their folders.
  ['src/host/a.ts', "import { x } from 'node:fs';", /node:fs in a folder without Node/u],
  ['src/run/execute.ts', "import { x } from 'node:fs';", /node:fs in a folder without Node/u],
  ['src/run/a.ts', "import { x } from 'fs';", /fs is a module of Node; instead: write node:fs/u],
  [
    'src/run/a.ts',
    "import { x } from 'xstate';",
    /xstate outside of src\/authoring\/actors\/, src\/actors\/, src\/host\/step\.ts/u,
  ],
  ['src/kernel/blobs.ts', "import { x } from 'cbor-x/encode';", /cbor-x\/encode outside of src\/kernel\/codec\.ts/u],
  ['src/run/a.ts', "import * as Effect from 'effect/Effect';", /effect\/Effect outside of src\/live\/node/u],
  ['src/kernel/a.ts', "import * as Schema from 'effect/Schema';", /effect\/Schema outside of/u],
  ['src/run/a.ts', "import { x } from 'lodash';", /lodash is not installed with Orrery/u],
  ['src/run/a.ts', "import { x } from 'left-pad';", /left-pad has no folder/u],
  // Determinism.
  ['src/ml/a.ts', 'const x = 1;\nconst y = new Date(x);', /:2: Date where results must repeat; instead: read `at`/u],
  ['src/kernel/a.ts', 'export const f = (at: Date) => at;', /Date where results/u],
  ['src/actors/a.ts', 'const x = Math.random();', /Math\.random .* choose, uniform/u],
  ['src/ml/a.ts', 'const x = Math.pow(2, 3);', /Math\.pow .* src\/kernel\/arithmetic\.ts/u],
  ['src/ml/a.ts', "const x = Math['exp'](2);", /Math\.exp differs/u],
  ['src/ml/a.ts', 'const name = "exp"; const x = Math[name](2);', /Math\.\[computed\] differs/u],
  ['src/ml/a.ts', 'const { random } = Math;', /Math is passed on/u],
  ['src/judge/a.ts', 'const x = 2 ** 3;', /the operator \*\*/u],
  ['src/judge/a.ts', 'let x = 2; x **= 3;', /the operator \*\*/u],
  ['src/host/a.ts', 'const x = performance.now();', /performance where/u],
  ['src/simulator/a.ts', 'setTimeout(() => {}, 1);', /setTimeout .* `after`/u],
  ['src/protocols/a.ts', 'const x = process.env;', /process where/u],
  ['src/crypto/a.ts', 'crypto.randomUUID();', /crypto where/u],
  ['src/kernel/a.ts', "const x = 'a'.localeCompare('b');", /\.localeCompare depends on the locale/u],
  ['src/kernel/a.ts', 'const x = (1).toLocaleString();', /\.toLocaleString depends/u],
  ['src/kernel/a.ts', 'const x = new Intl.NumberFormat();', /Intl where/u],
  ['src/kernel/a.ts', 'const x = globalThis;', /globalThis where/u],
  ['src/ml/a.ts', 'async function f() {}', /async in a folder without promises/u],
  ['src/ml/a.ts', 'const f = async () => 1;', /async in a folder/u],
  ['src/ml/a.ts', 'class A { async f() {} }', /async in a folder/u],
  ['src/ml/a.ts', 'export const x = 1; for await (const z of y) f(z);', /await in a folder/u],
  ['src/ml/a.ts', 'export type P = Promise<number>;', /Promise in a folder/u],
  ['src/ml/a.ts', 'start().then(f);', /\.then in a folder/u],
  // Charts.
  ['src/actors/a.ts', "import { raise } from 'xstate';", /xstate's raise in a chart/u],
  ['src/actors/a.ts', "const chart = { states: { a: { invoke: { src: 'x' } } } };", /xstate's invoke in a chart/u],
  ['src/actors/a.ts', 'const f = ({ enqueue }) => enqueue.sendTo(a, b);', /xstate's sendTo in a chart/u],
  ['src/actors/a.ts', 'const f = ({ spawn }) => spawn(x);', /xstate's spawn in a chart/u],
  // Shapes.
  ['src/run/misc.ts', '', /"misc\.ts" says nothing/u],
  ['src/run/string-utils.ts', '', /says nothing/u],
  ['src/helpers/a.ts', '', /"helpers" says nothing/u],
  ['src/run/runFolder.ts', '', /not in kebab-case/u],
  ['src/run/a.ts', `// ${['TO', 'DO'].join('')}: later`, /the marker/u],
  ['scenarios/a.yaml', `about: ${['FIX', 'ME'].join('')}`, /the marker/u],
  ['src/run/a.ts', `const x = '${['', 'home', 'me', 'x'].join('/')}';`, /a path of one machine/u],
  ['docs/a.md', `see ${['', 'root', 'x'].join('/')}`, /a path of one machine/u],
  ['.ci/run', `npm ci --registry https://${['registry', 'npmjs', 'org'].join('.')}`, /the host of a registry/u],
  ['src/run/a.ts', `const short = \`\${text.slice(0, 9)}…\`;`, /may split a character/u],
  ['src/run/a.ts', '// @ts-ignore\nf();', /a rule is silenced/u],
  ['test/a.test.ts', '/* oxlint-disable */', /a rule is silenced/u],
  ['src/protocols/a.ts', 'const { term } = seen?.data as unknown as Vote;', /a cast of `data`/u],
  ['src/protocols/a.ts', "const term = data['term'] as number;", /a cast of `data`/u],
  ['src/run/a.ts', 'export default 1;', /export default/u],
  ['src/run/a.ts', "export * from './b.ts';", /a barrel/u],
  ['src/run/a.ts', "import { b } from './b/index.ts';", /an index file/u],
  ['src/run/a.ts', 'const x = ;', /write what can be parsed/u],
];

const innocent: readonly (readonly [path: string, text: string])[] = [
  ['src/kernel/a.ts', '// Date, Math.random() and 2 ** 3 stand here in a comment.\nconst x = "new Date() ** await";'],
  ['src/kernel/a.ts', 'export const x = { process: 1, then: 2, Date: 3 }; x.process; x.Date;'],
  ['src/kernel/a.ts', 'export const x = Math.floor(1.5) + Math.imul(2, 3);'],
  ['src/actors/a.ts', "import { raise } from './define.ts';\nimport { and } from 'xstate';\nraise(and);"],
  ['src/host/step.ts', "import type { AnyStateMachine } from 'xstate';"],
  ['src/host/a.ts', 'export async function f() { await g(); }'],
  ['src/run/a.ts', "import { readFileSync } from 'node:fs';\nimport { x } from '../simulator/x.ts';"],
  ['src/protocols/a.ts', "import * as Schema from 'effect/Schema';"],
  ['src/run/a.ts', 'const started = Date.now();'],
  ['docs/a.md', 'See https://example.org/home/me and src/work/x, or ./tmp/x.'],
  ['src/protocols/a.ts', '// All data as one file.\nconst x = metadata as Tags;'],
  ['src/run/commonality.ts', ''],
];

describe('a planted fault is found', () => {
  test.each(planted)('%s: %s', (path, text, said) => {
    expect(judge(path, text).map(formatFinding).join('\n')).toMatch(said);
  });
});

describe('nothing is said of', () => {
  test.each(innocent)('%s: %s', (path, text) => {
    expect(judge(path, text).map(formatFinding)).toEqual([]);
  });
});

describe('the import graph', () => {
  test('names the chain by which Node gets into a browser bundle', () => {
    const sources = plant({
      'src/run/execute.ts': "import { a } from './a.ts';\nimport type { T } from './types.ts';",
      'src/run/a.ts': "import { b } from './b.ts';",
      'src/run/b.ts': "import { readFileSync } from 'node:fs';",
      'src/run/types.ts': "import { hash } from 'node:crypto';",
    });
    expect(findNodeBehind(sources, 'src/run/execute.ts').map(formatFinding)).toEqual([
      expect.stringContaining('through src/run/execute.ts → src/run/a.ts → src/run/b.ts;'),
    ]);
  });

  test('names dead files, and counts verbs, types and the files of threads as alive', () => {
    const sources = plant({
      'src/cli/main.ts': "const verb = () => import('./verbs/run.ts');\nexport type { T } from './types.ts';",
      'src/cli/verbs/run.ts': "new Worker(new URL('./thread.js', import.meta.url));",
      'src/cli/verbs/thread.ts': '',
      'src/cli/types.ts': '',
      'src/cli/forgotten.ts': "import '../kernel/also-forgotten.ts';",
      'src/kernel/also-forgotten.ts': '',
    });
    const dead = findDeadFiles(sources, ['src/cli/main.ts'], 'src/').map(({ file }) => file);
    expect(dead).toEqual(['src/cli/forgotten.ts', 'src/kernel/also-forgotten.ts']);
  });
});

describe('rules on dependencies', () => {
  test('a range, a tag and an address are no versions', () => {
    const text = JSON.stringify(
      { dependencies: { a: '1.2.3', b: '^1.2.3' }, devDependencies: { c: 'npm:@d/d@1.0.0', e: 'latest' } },
      null,
      2,
    );
    const findings = checkPins('package.json', text).map(({ what, line }) => `${line} ${what}`);
    expect(findings).toEqual(['4 b is asked for as "^1.2.3"', '8 e is asked for as "latest"']);
  });

  test('what is installed without a reason, and explained without being installed, is named', () => {
    const findings = checkExplanations(['a', 'b'], 'docs/d.md', '| `a` | why |\n| `z` | why |').map(formatFinding);
    expect(findings).toEqual([
      expect.stringContaining('docs/d.md:1: b is not explained'),
      expect.stringContaining('docs/d.md:2: z is explained but not installed'),
    ]);
  });

  test('a lock file with an address, or without a digest, is refused', () => {
    const packages = {
      '': {},
      'test/own': {},
      'node_modules/own': { resolved: 'test/own', link: true },
      'node_modules/a': { resolved: 'https://example.org/a.tgz', integrity: 'sha512-x' },
      'node_modules/b': {},
    };
    expect(checkLock('package-lock.json', JSON.stringify({ packages })).map(({ what }) => what)).toEqual([
      'node_modules/a names the host it came from',
      'node_modules/b has no digest',
    ]);
  });
});
