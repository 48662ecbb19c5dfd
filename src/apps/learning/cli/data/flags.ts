/** The flags of `orrery data`, as commands.ts declares them. */
import type { DeclarationFlags } from '../consent-flags.ts';

/** Flags of `data fetch`. */
export interface DataFetchFlags {
  readonly from?: string;
  readonly to?: string;
}

/** Flags of `data show`, as unparsed text. */
export interface DataShowFlags extends DeclarationFlags {
  readonly workers?: string;
  readonly partition: 'iid' | 'dirichlet' | 'similarity' | 'sorted' | 'column' | 'files';
  readonly alpha: string;
  readonly gamma: string;
  readonly seed: string;
  readonly label?: readonly string[];
  readonly text?: readonly string[];
  readonly predict?: 'classes' | 'numbers' | 'text';
  readonly targets?: 'standardised' | 'raw';
  readonly features?: 'standardised' | 'raw' | 'tokens';
  readonly testData?: string;
  readonly testLabel?: string;
  readonly inputs?: string;
  readonly channels?: 'first' | 'last';
  readonly imageSize?: string;
  readonly colour?: 'grey' | 'rgb';
  readonly partitionBy?: string;
  readonly person?: string;
  readonly ignore: readonly string[];
  readonly categories: readonly string[];
  readonly verbatim?: readonly string[];
  readonly decimal?: 'point' | 'comma';
  readonly missing?: 'skip' | 'refuse' | 'fill';
  readonly sites?: boolean;
  readonly json?: boolean;
}

/** Flags of `data predict`. */
export interface DataPredictFlags {
  readonly keep: readonly string[];
  readonly decimal?: 'point' | 'comma';
  readonly missing: 'skip' | 'refuse';
  readonly sameUnit: readonly string[];
  readonly site?: string;
  readonly encode?: boolean;
}
