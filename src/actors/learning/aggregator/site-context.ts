/** What an aggregator holds only with sites or privacy, or where rounds wait for workers that compute. */
import type { Spending } from '../../../authoring/protocols/results/artifacts.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { Micros } from '../../../kernel/time.ts';
import type { Pool, SiteReport } from '../../../protocols/learning/training/site-figures.ts';
import type { SiteRequest } from '../../../protocols/learning/training/site-messages.ts';

/** The answers of a member's sites to its newest errand. */
export type SiteSurvey = {
  readonly errand: SiteRequest;
  readonly announcedUs: Micros;
  readonly reports: { readonly [site: NodeId]: SiteReport };
};

export type OfferedPool = SiteRequest & {
  readonly term: number;
  readonly version: number;
  readonly complete: boolean;
  readonly pool: Pool;
};

export interface SiteContext {
  readonly survey?: SiteSurvey;
  /** Under `privacy`: that of all updates which it has seen, late ones too. */
  readonly spending?: Spending;

  // As the leader.
  readonly pools?: { readonly [member: NodeId]: OfferedPool };
  /** Whether it has stopped waiting for sites to receive the last model. */
  readonly isDelivered?: boolean;
  /** When workers first and last said that they compute on the model of this round. */
  readonly computing?: { readonly round: number; readonly firstUs: Micros; readonly latestUs: Micros };
}
