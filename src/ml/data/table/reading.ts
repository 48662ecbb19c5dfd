/** A report of how a table was interpreted, for users and tools. */
import type { ConsentDeclarations } from '../persons/declarations.ts';
import type { ModelColumn } from './earlier-model.ts';
import type { Separator } from './rows.ts';
import type { Decimal } from './values.ts';

/** How a column is encoded as features. */
export interface FeatureReading {
  readonly column: string;
  /** A number; 0 or 1 for two texts; a feature of 0 or 1 for each text (one-hot); or free text, for a trainer. */
  readonly kind: 'number' | 'two texts' | 'texts' | 'text';
  /** The texts in their order; empty for numbers and for free text. */
  readonly texts: readonly string[];
  /** What a gap becomes: a number in the units of the file, or one of `texts`. Absent where gaps are not filled. */
  readonly fill?: number | string;
}

export interface TableReading {
  readonly file: string;
  readonly encoding: string;
  readonly separator: Separator;
  readonly decimal: Decimal;
  /** The line that names the columns; null where none does. */
  readonly headerLine: number | null;
  readonly label: string;
  readonly classes: readonly { readonly name: string; readonly rows: number }[];
  readonly features: readonly FeatureReading[];
  /** The columns that ask for consent, if there are any. */
  readonly askingConsent?: readonly string[];
  /** The first later day on which a consent ends or begins, so that other rows are left out. */
  readonly consentsChangeOn?: string;
  /** The dropped columns, with reasons. */
  readonly columnsLeftOut: readonly { readonly column: string; readonly why: string }[];
  /** Rows without a value that is needed; `columns` says where values are missing, and how many. */
  readonly rowsLeftOut: { readonly rows: number; readonly columns: Readonly<Record<string, number>> };
  /** Under `missing: fill`, the same for the rows whose gaps are filled, and `of` how many. */
  readonly rowsFilled?: TableReading['rowsLeftOut'] & { readonly of: number };
  /** Non-fatal notes for the user, one sentence each. */
  readonly notes: readonly string[];
}

/** The scenario options for a table; everything else is detected. */
export interface TableOptions {
  /** The column that holds the classes, or those that hold the numbers to predict. */
  readonly label?: string | readonly string[] | undefined;
  /** The columns of free text. If there are any, no other column is a feature. */
  readonly text?: readonly string[] | undefined;
  readonly predict?: 'classes' | 'numbers' | 'text' | undefined;
  readonly features?: 'standardised' | 'raw' | 'tokens' | undefined;
  /** The column that names the client of each row; nothing is learned from it. */
  readonly partitionBy?: string | undefined;
  /** Columns to exclude from the features. */
  readonly ignore?: readonly string[] | undefined;
  /** Columns to treat as categorical even if their values look numeric. */
  readonly categories?: readonly string[] | undefined;
  /** Columns of categories that are taken as they are written, so that only an empty cell is a gap. */
  readonly verbatim?: readonly string[] | undefined;
  readonly consentColumns?: ConsentDeclarations | undefined;
  /** The day or time by which the dates of consents are judged. Such dates throw `ConsentDateMissing` without it. */
  readonly consentDate?: string | undefined;
  readonly decimal?: Decimal | undefined;
  /** Whether a text was once a Parquet file, so that its separator and header need no detection. */
  readonly isDecoded?: boolean;
  /** The columns of the model that the training starts from, each with its name. */
  readonly modelColumns?: readonly (readonly [string, ModelColumn])[] | undefined;
  /** Whether a row with a missing value is skipped, is an error, or has its features filled. */
  readonly missing?: 'skip' | 'refuse' | 'fill' | undefined;
}
