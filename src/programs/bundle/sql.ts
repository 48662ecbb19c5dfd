/** The bundle of a PostgreSQL node. It has no code, only the SQL that gives the schema and the first rows. */
import { readFileSync, statSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { decodeText } from '../../kernel/text/text-encoding.ts';
import { isEmptyPostgres } from '../../kernel/user-code/program-placeholders.ts';
import { globSync } from '../../platform/newer-node.ts';
import { programLimits } from '../limits.ts';
import { programFolder } from '../program.ts';
import { digestOfBundle, type FoundBundle } from './cache.ts';

const emptyMap = JSON.stringify({ version: 3, sources: [], names: [], mappings: '' });

function bundleWith(sql: string): FoundBundle {
  const bundle = { main: `${programFolder}/postgres`, code: '', map: emptyMap, postgres: { sql } };
  return { bundle, digest: digestOfBundle(bundle), texts: {} };
}

/** Numbers in names are ordered by their value, so that V2 comes before V10. */
const sortKeyOf = (path: string): string => path.replaceAll(/\d+/gu, (digits) => digits.padStart(32, '0'));

/** The file itself, or in order those that its `*` match. */
function listSqlFiles(pattern: string): string[] {
  if (!pattern.includes('*')) return [pattern];
  const cwd = dirname(pattern.slice(0, pattern.indexOf('*') + 1));
  const files = globSync(relative(cwd, pattern), { cwd }).map((name) => join(cwd, name));
  return files.sort((a, b) => (sortKeyOf(a) < sortKeyOf(b) ? -1 : 1));
}

/** Like `bundleOf`, for files of SQL or the empty PostgreSQL. */
export function sqlBundleOf(pattern: string, inputs: Set<string>): FoundBundle | string {
  if (isEmptyPostgres(pattern)) return bundleWith('');

  const files = listSqlFiles(pattern);
  if (files.length === 0) return "matches no file: paths begin at the scenario's folder";
  for (const file of files) inputs.add(file);
  const { dataFileBytesMax } = programLimits;
  const sizeBytes = files.reduce((sum, file) => sum + statSync(file).size, 0);
  if (sizeBytes > dataFileBytesMax) return `has over ${dataFileBytesMax / 2 ** 20} MiB: give fewer rows`;

  const texts: string[] = [];
  for (const file of files) {
    const { text, problem } = decodeText(readFileSync(file));
    if (text.includes('\0')) return 'is not text: dump the database with --format=plain';
    if (problem !== undefined) return problem.message;
    texts.push(text);
  }
  return bundleWith(texts.join('\n;'));
}
