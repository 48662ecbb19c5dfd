/** Tells a follower of the statements of SQLite, which cross no connection. */
import { counted } from '../../kernel/text/plain-words.ts';
import type { sqliteTap, StatementEnd } from '../sqlite/tap.ts';
import type { Masker } from '../wire/masker.ts';
import { describeRows, describeStatement, isChange, rowsMax } from '../wire/sql.ts';
import type { Follower } from './follower.ts';

type Listener = NonNullable<typeof sqliteTap.ran>;

/** Rows are shown only with the names of their columns, which tell what to mask. */
const hasColumns = (row: unknown): row is object => Object.prototype.toString.call(row) === '[object Object]';

function describeEnding(sql: string, { error, rows, changes, inTransaction }: StatementEnd, masker: Masker): string {
  if (error !== undefined) return `error: ${masker.maskText(error)}`;

  const first = rows?.slice(0, rowsMax + 1).filter(hasColumns) ?? [];
  const shown = describeRows(
    first.map((row) => Object.entries(row)),
    masker,
  );
  const hasChanged = isChange(sql) && !/;\s*rollback\b/iu.test(sql);
  const parts = [
    rows !== undefined && `${counted(rows.length, 'row')} ${shown}`.trimEnd(),
    hasChanged && rows === undefined && changes !== undefined && counted(changes, 'change'),
    hasChanged && inTransaction === false && 'committed',
  ];
  return parts.filter(Boolean).join(', ');
}

/** The listener for `sqliteTap`. It makes its texts at once, since the program may change the values later. */
export function listenToStatements(follower: Follower): Listener {
  const { masker } = follower.written.traffic;
  return ({ sql, parameters }) => {
    const end = follower.runsStatement(describeStatement(sql, parameters, masker));
    return (ending) => end(describeEnding(sql, ending, masker));
  };
}
