/**
 * Scenario files as people type and save them: read where they have one meaning, and else answered with what to write.
 */
import { describe, expect, it } from 'vitest';
import { baseText, problemsOf, resolved } from './reading.ts';

const right = resolved(baseText);

/** The base text with one passage replaced. */
const changed = (from: string, to: string): string => {
  expect(baseText).toContain(from);
  return baseText.replace(from, () => to);
};

const inBlocks = `name: base
about: A scenario that is right.
nodes:
  bootstrap: 3
  aggregator: 1
  worker: 40
  client: 2
training:
  rounds: 20
  quorum: 70%
  roundTimeout: 4s
network:
  profile: wan
  loss: 0.5%
faults:
  - id: massacre
    at: round 5
    kill:
      worker: 5
expect:
  - always: one model per round
  - sometimes: a round closed without full attendance
  - eventually:
      accuracy: ">= 0.90"
      within: 20 rounds
`;

describe('a file means the same', () => {
  it.each([
    ['in blocks', inBlocks],
    ['with the line ends of Windows', inBlocks.replaceAll('\n', '\r\n')],
    ['with those of old Macs', inBlocks.replaceAll('\n', '\r')],
    ['with a byte-order mark', `\uFEFF${inBlocks}`],
    ['indented by tabs', inBlocks.replaceAll('  ', '\t')],
    ['indented by no-break spaces', inBlocks.replaceAll('  ', '\u00A0\u00A0')],
    ['with no-break spaces behind colons', inBlocks.replaceAll(': ', ':\u00A0')],
    [
      'without any space behind colons',
      inBlocks.replaceAll(/: (?=\w)/gu, ':').replace('A scenario that', 'A scenario that'),
    ],
    ['with ideographic spaces', inBlocks.replaceAll('  ', '\u3000\u3000')],
    ['with dashes of a word processor', inBlocks.replaceAll('- ', '– ')],
    ['without a space behind dashes', inBlocks.replace('- id', '-id')],
    ['without a space behind colons', inBlocks.replace('name: ', 'name:').replace('rounds: ', 'rounds:')],
    ['with colons of full width', inBlocks.replace('name: ', 'name：').replace('profile: ', 'profile： ')],
    ['with equals signs', inBlocks.replace('name:', 'name =').replace('rounds:', 'rounds =')],
    ['without a colon before braces', baseText.replaceAll(/^(\w+): \{/gmu, '$1 {')],
    ['between marks of a document', `---\n${inBlocks}---\n`],
    ['in the fence of a page', `\`\`\`yaml\n${inBlocks}\`\`\`\n`],
    ['with typographic quotes', inBlocks.replace('">= 0.90"', '“>= 0.90”').replace('wan', '‘wan’')],
    ['with a bound that YAML takes for folded text', inBlocks.replace('">= 0.90"', '>= 0.90')],
    ['with a comment of another language', `// tried in December\n${inBlocks}`],
  ])('%s', (_, text) => {
    expect(problemsOf(text)).toEqual([]);
    expect(resolved(text)).toEqual(right);
  });

  it.each([
    ['rounds: 20', ['rounds: "20"', 'rounds: ２０', 'rounds: 2e1', 'rounds: 20.0']],
    ['quorum: 70%', ['quorum: 70 %', 'quorum: 70 percent', 'quorum: 70％', 'quorum: "70,0 %"']],
    [
      'roundTimeout: 4s',
      [
        'roundTimeout: 4 sec',
        'roundTimeout: 4000 ms',
        'roundTimeout: 4,0 s',
        'roundTimeout: 4 Seconds',
        'roundTimeout: 4S',
      ],
    ],
    ['loss: 0.5%', ['loss: 0,5%', 'loss: 0,5 %', 'loss: 0.5 pct']],
    ['kill: { worker: 5 }', ['kill: { worker: "5" }', 'kill: { worker: 5.0 }']],
    ['profile: wan', ['profile: WAN', 'profile: “wan”']],
    ['">= 0.90"', ['≥ 0.90', '">= 90 %"', '"=> 0,9"', '>= 0.9']],
    [
      '{ bootstrap: 3, aggregator: 1, worker: 40, client: 2 }',
      ['[bootstrap: 3, aggregator: 1, worker: 40, client: 2]', 'bootstrap: 3, aggregator: 1, worker: 40, client: 2'],
    ],
    [
      '\n  - { id: massacre, at: round 5, kill: { worker: 5 } }',
      [' { id: massacre, at: round 5, kill: { worker: 5 } }', '\n  massacre: { at: round 5, kill: { worker: 5 } }'],
    ],
  ])('with another spelling of %s', (from, spellings) => {
    for (const to of spellings) {
      const text = changed(from, to);
      expect([to, problemsOf(text)]).toEqual([to, []]);
      expect([to, resolved(text)]).toEqual([to, right]);
    }
  });

  it.each([
    'Mine: x',
    '& so on',
    '*important*',
    '%done',
    '@home',
    '`x`',
    '[draft] one',
    '{x} is y',
    '"x" is y',
    'R&D: 50 %\n  and more',
    '> all',
    '| or',
    '- x',
    '? y',
    'true',
    'yes',
    '42',
    '007',
    '1e3',
    '2026-12-01',
    '[draft]',
  ])('whose story is %s', (about) => {
    expect(resolved(changed('A scenario that is right.', about)).about).toBe(about.replace('\n  ', ' '));
  });

  it.each([
    'k = 3 workers of 10 crash.',
    'Note:three of them crash.',
    'first\n  k = 3',
    '场景：三个工人崩溃',
    'see http://example.org/a',
  ])('whose story stands below its key: %s', (about) =>
    expect(resolved(changed('A scenario that is right.', `\n  ${about}`)).about).toBe(about.replace('\n  ', ' ')),
  );

  it('with an empty list, a truth of YAML 1.1, nothing in whatever unit, and a name that is a number', () => {
    const text = changed('faults:\n  - { id: massacre, at: round 5, kill: { worker: 5 } }', 'faults:').replace(
      'loss: 0.5%',
      'loss: 0',
    );
    const numbered = resolved(text.replace('name: base', 'name: 007'));
    expect(numbered).toMatchObject({ name: '007', faults: [], weather: { network: { loss: 0 } } });
    const disk = changed('kill: { worker: 5 }', 'disk: { nodes: all, stall: yes }, for: 1 sec');
    expect(resolved(disk).faults[0]!.effect).toMatchObject({ disk: { stall: true }, forUs: 1_000_000 });
  });
});

describe('a typing mistake is answered with what to write', () => {
  it.each([
    [
      'a number that may be two',
      'rounds: 20',
      'rounds: "1,000"',
      'base.yaml:4:13: training.rounds: expected a number, got "1,000"; write rounds: 1000',
    ],
    [
      'the same between braces',
      'rounds: 20',
      'rounds: 1,000',
      'write: training: { rounds: 1000, quorum: 70%, roundTimeout: 4s }',
    ],
    [
      'a share without a sign',
      'loss: 0.5%',
      'loss: 0.005',
      'network.loss: 0.005 has no unit: expected a percentage such as 0.5% or 70%; write loss: 0.5%',
    ],
    ['a time without unit', '4s', '4', 'write roundTimeout: 4s'],
    ['bytes a second', 'loss: 0.5%', 'bandwidth: 10 MB/s', 'write bandwidth: 80 Mbit/s'],
    [
      'a title for a name',
      'name: base',
      'name: My Base',
      'base.yaml:1:1: name: expected a name in lower case with dashes, got "My Base"; write name: my-base',
    ],
    [
      'a story that is a comment',
      'A scenario that is right.',
      '#1 of two',
      'about: expected text, got nothing; write about: "#1 of two"',
    ],
    [
      'a missing comma',
      'rounds: 20,',
      'rounds: 20',
      'a comma is missing between two keys; write: training: { rounds: 20, quorum: 70%, roundTimeout: 4s }',
    ],
    [
      'an open brace',
      'loss: 0.5% }',
      'loss: 0.5%',
      '"{" is not closed; write in line 5: network: { profile: wan, loss: 0.5% }',
    ],
    [
      'an open brace above other braces',
      'client: 2 }',
      'client: 2',
      'base.yaml:4:1: this is not valid YAML: "{" is not closed; write in line 3: nodes: {',
    ],
    [
      'an open bracket within braces',
      'profile: wan',
      'profile: [wan',
      '"[" is not closed; write: network: { profile: [wan, loss: 0.5%] }',
    ],
    [
      'a brace too many',
      'loss: 0.5% }',
      'loss: 0.5% } }',
      'a bracket is closed that was never opened; write: network: { profile: wan, loss: 0.5% }',
    ],
    [
      'an open quotation mark',
      'A scenario that is right.',
      '"A scenario',
      'a quotation mark is not closed; write: about: "A scenario"',
    ],
    [
      'a tag',
      'A scenario that is right.',
      '!important',
      'tags (!name) are not supported: text that begins with "!" must be quoted; write: about: "!important"',
    ],
    ['a role alone', 'kill: { worker: 5 }', 'kill: worker', 'write kill: { worker: all }'],
  ])('%s', (_, from, to, message) => {
    const problems = problemsOf(changed(from, to));
    expect(problems).toHaveLength(1);
    expect(problems[0]).toContain(message);
  });

  it.each([
    [
      '  loss: 0.5%',
      '   loss: 0.5%',
      'a line is not indented like the rest of its block; write in line 14, behind 2 spaces: loss: 0.5%',
    ],
    [
      '  loss: 0.5%',
      ' loss: 0.5%',
      'base.yaml:14:1: this is not valid YAML: a line is not indented like the rest of its block; write, behind 2 spaces: loss: 0.5%',
    ],
    [
      '  loss: 0.5%',
      '\tloss: 0.5%',
      'base.yaml:14:1: this is not valid YAML: tabs are not allowed as indentation; write, behind 2 spaces: loss: 0.5%',
    ],
    [
      'faults:',
      '---\nfaults:',
      'base.yaml:15:1: this is not valid YAML: a second document begins here, but a file may hold only one',
    ],
    [
      'faults:',
      '<<<<<<< HEAD\nfaults:',
      'base.yaml:15:1: this is not valid YAML: "<<<<<<<" is a git merge conflict marker',
    ],
  ])('%j', (from, to, message) => {
    expect(problemsOf(inBlocks.replace(from, to)).join('\n')).toContain(message);
  });

  // Guessing took minutes where an expression began anew at every letter.
  it.each([
    ['digits', '1'],
    ['spaces', ' '],
    ['commas', '1,'],
    ['quotes', "'"],
  ])('also where a value is a long run of %s', (_, sign) => {
    const run = sign.repeat(200_000);
    expect(problemsOf(changed('rounds: 20', `rounds: "1${run}x"`))).toHaveLength(1);
    expect(problemsOf(`${inBlocks}more: x${run}: y: z\n`)).toHaveLength(1);
  });

  it('behind many others that could be read, and in a large file', () => {
    const slips = Array.from({ length: 100 }, (_, index) => `note-${index}: one: two\n`).join('');
    const text = `${slips}${'# a comment that fills the file\n'.repeat(5_000)}last: [1\n`;
    expect(problemsOf(text)).toEqual([
      'base.yaml:5102:1: this is not valid YAML: "[" is not closed; write in line 5101: last: [1]',
    ]);
  });
});

describe('--set', () => {
  it.each([
    ['training.rounds = 5', 'training.rounds=5'],
    ['training.roundTimeout=2 sec', 'training.roundTimeout=2s'],
    ['network.loss=0,5%', 'network.loss=0.5%'],
    ['about=Mine: x', 'about="Mine: x"'],
    ['expect.2.eventually.accuracy=> 0.9', 'expect.2.eventually.accuracy="> 0.9"'],
    ['training.rounds:5', 'training.rounds=5'],
    ['training.rounds 5', 'training.rounds=5'],
  ])('%s is %s', (typed, meant) => {
    expect(problemsOf(baseText, [typed])).toEqual([]);
    expect(resolved(baseText, [typed])).toEqual(resolved(baseText, [meant]));
  });
});
