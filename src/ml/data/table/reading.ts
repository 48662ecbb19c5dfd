/** What was understood of a table: for people to check, and for tools. */
import type { Encoding } from './text.ts';
import type { Separator } from './rows.ts';
import type { Decimal } from './values.ts';

/** What becomes of a column. */
export interface FeatureReading {
  readonly column: string;
  /** A number; 0 or 1 for two texts; or a feature of 0 or 1 for each text (one-hot). */
  readonly kind: 'number' | 'two texts' | 'texts';
  /** The texts in their order; empty for numbers. */
  readonly texts: readonly string[];
}

export interface TableReading {
  readonly file: string;
  readonly encoding: Encoding;
  readonly separator: Separator;
  readonly decimal: Decimal;
  /** The line that names the columns; null where none does. */
  readonly headerLine: number | null;
  readonly label: string;
  readonly classes: readonly { readonly name: string; readonly rows: number }[];
  readonly features: readonly FeatureReading[];
  /** Columns that nothing is learned from, and why. */
  readonly columnsLeftOut: readonly { readonly column: string; readonly why: string }[];
  /** Rows without a value that is needed; `columns` says where values are missing, and how many. */
  readonly rowsLeftOut: { readonly rows: number; readonly columns: Readonly<Record<string, number>> };
  /** What the user should know although the table is read, a sentence each. */
  readonly notes: readonly string[];
}

/** What a scenario may say about a table; everything else is found out. */
export interface TableOptions {
  /** The column that holds the classes, or those that hold the numbers to predict. */
  readonly label?: string | readonly string[] | undefined;
  readonly predict?: 'classes' | 'numbers' | undefined;
  readonly features?: 'standardised' | 'raw' | 'tokens' | undefined;
  /** The column that names the client of each row; nothing is learned from it. */
  readonly partitionBy?: string | undefined;
  /** Columns that nothing is learned from. */
  readonly ignore?: readonly string[] | undefined;
  /** Columns whose values are names, although some look like numbers. */
  readonly categories?: readonly string[] | undefined;
  readonly decimal?: Decimal | undefined;
  /** What becomes of rows without a value: left out, or a reason to refuse the table. */
  readonly missing?: 'skip' | 'refuse' | undefined;
}
