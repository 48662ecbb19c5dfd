/**
 * The table of threats (assets/operator/threats.yaml): how it is read, its page, and its comparison with the results of
 * a run of tests.
 */
import { readFileSync } from 'node:fs';
import { parse } from 'yaml';

export interface Threat {
  id: string;
  category: string;
  threat: string;
  control: string | null;
  remaining?: string;
  tests: Record<string, string[]>;
}

export interface ThreatTable {
  methods: Record<string, string[]>;
  boundaries: { name: string; about: string; method: string; threats: Threat[] }[];
}

export const readThreats = (): ThreatTable =>
  parse(readFileSync(new URL('../../assets/operator/threats.yaml', import.meta.url), 'utf8'));

export const citationsOf = ({ boundaries }: ThreatTable): { id: string; file: string; title: string }[] =>
  boundaries
    .flatMap(({ threats }) => threats)
    .flatMap(({ id, tests }) =>
      Object.entries(tests).flatMap(([file, titles]) => titles.map((title) => ({ id, file, title }))),
    );

/** By file, the tests that the runner knew. */
export type Results = ReadonlyMap<string, readonly { readonly name: string; readonly state: string }[]>;

/** The cited tests of the files that ran, which the runner did not know (`absent`) or skipped. */
export function unconfirmed(table: ThreatTable, results: Results): { isAbsent: boolean; words: string }[] {
  return citationsOf(table).flatMap(({ id, file, title }) => {
    const parts = title
      .split(/%[sdifjoO#$%]|\$\w+(?:\.\w+)*/u)
      .map((part) => part.replaceAll(/[$()*+.?[\\\]^{|}]/gu, '\\$&'));
    const tests = results.get(file)?.filter(({ name }) => new RegExp(`^${parts.join('.*')}$`, 'su').test(name));
    if (tests === undefined || tests.some(({ state }) => state !== 'skipped')) return [];
    const isAbsent = tests.length === 0;
    return [
      {
        isAbsent,
        words: `threat ${id}: ${file} > ${title} ${isAbsent ? 'did not run' : 'was skipped on this machine'}`,
      },
    ];
  });
}

const introduction = `# Threats

<!-- Generated from assets/operator/threats.yaml by npm run reference. -->

[assets/operator/threats.yaml](../../assets/operator/threats.yaml) lists threats by STRIDE for each trust boundary, and by LINDDUN for personal data.
Each has a control, the risk that remains, and tests, named by their files below \`test/\`. Where there is no control, the tests show the limit. The list has not been audited.

\`npm test\` fails on a threat without a test, a cited test that does not exist or is always skipped, and a category that a boundary lacks.
It also names each threat with a test that this machine skipped.
See the [runbook](../operate/runbook.md) for incidents, and [launch](../operate/launch.md) for the checklist.
`;

export function threatsPage({ boundaries }: ThreatTable): string {
  const cell = (text: string): string => text.replaceAll('|', '\\|');
  const rowOf = ({ category, threat, control, remaining, tests }: Threat): string => {
    const files = Object.keys(tests).map((file) => `\`${file.slice('test/'.length, -'.test.ts'.length)}\``);
    return `| ${[category, threat, control ?? '**None.**', remaining ?? '', files.join(', ')].map(cell).join(' | ')} |`;
  };
  return [
    introduction,
    ...boundaries.map(({ name, about, method, threats }) =>
      [
        `## ${name}`,
        '',
        about,
        '',
        `| ${method} | threat | control | remaining risk | tests |`,
        '|---|---|---|---|---|',
        ...threats.map(rowOf),
        '',
      ].join('\n'),
    ),
  ].join('\n');
}
