/** How a deployed node of each role is compared with its records. Only live nodes load this file. */
import type { OpenProvenance } from '../../authoring/protocols/results/provenance.ts';
import { openFederated } from '../../protocols/learning/training/restart.ts';

export const provenance: Readonly<Record<string, OpenProvenance>> = {
  aggregator: openFederated,
  worker: openFederated,
};
