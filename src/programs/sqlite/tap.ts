/** Lets `why` see the statements of SQLite. In other runs nothing listens. */

/** How a statement ended. */
export interface StatementEnd {
  readonly changes?: number;
  readonly rows?: readonly unknown[];
  readonly error?: string;
  readonly inTransaction?: boolean;
}

/** `ran` is called before a statement, and the function that it gives after it. */
export const sqliteTap: {
  ran?: (statement: {
    readonly sql: string;
    readonly parameters: readonly unknown[] | Readonly<Record<string, unknown>>;
  }) => (end: StatementEnd) => void;
} = {};
