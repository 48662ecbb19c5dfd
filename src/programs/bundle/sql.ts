/** The bundle of a PostgreSQL node. It has no code, only the SQL that gives the schema and the first rows. */
import { readFileSync, statSync } from 'node:fs';
import { isEmptyPostgres } from '../../kernel/program-placeholders.ts';
import { decodeText } from '../../kernel/text-encoding.ts';
import { programLimits } from '../limits.ts';
import { programFolder } from '../program.ts';
import { digestOfBundle, type FoundBundle } from './cache.ts';

const emptyMap = JSON.stringify({ version: 3, sources: [], names: [], mappings: '' });

function bundleWith(sql: string): FoundBundle {
  const bundle = { main: `${programFolder}/postgres`, code: '', map: emptyMap, postgres: { sql } };
  return { bundle, digest: digestOfBundle(bundle), texts: {} };
}

/** Like `bundleOf`, for a file of SQL or the empty PostgreSQL. */
export function sqlBundleOf(file: string, inputs: Set<string>): FoundBundle | string {
  if (isEmptyPostgres(file)) return bundleWith('');

  inputs.add(file);
  const { dataFileBytesMax } = programLimits;
  if (statSync(file).size > dataFileBytesMax) return `has over ${dataFileBytesMax / 2 ** 20} MiB: give fewer rows`;
  const decoded = decodeText(readFileSync(file));
  if (decoded.kind !== 'text') return decoded.message;
  return decoded.text.includes('\0') ? 'is not text: dump the database with --format=plain' : bundleWith(decoded.text);
}
