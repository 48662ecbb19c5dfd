/** How a restarted live node checks that its records belong to its scenario. Only live nodes load this file. */
import type { OpenProvenance } from '../../authoring/protocols/results/provenance.ts';
import { openFederated } from '../../protocols/learning/training/restart.ts';

export const provenance: Readonly<Record<string, OpenProvenance>> = {
  aggregator: openFederated,
  worker: openFederated,
};
