/** How a deployed node of each role is compared with its records. Only live nodes load this file. */
import { openFederated } from '../../protocols/learning/training/restart.ts';
import type { OpenProvenance } from '../../protocols/provenance.ts';

export const provenance: Readonly<Record<string, OpenProvenance>> = {
  aggregator: openFederated,
  worker: openFederated,
};
