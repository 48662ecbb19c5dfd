/** The fields of the aggregator's context for sites, for privacy, and for rounds that wait for slow workers. */
import type { PrivacySpending } from '../../../authoring/protocols/results/artifacts.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { Micros } from '../../../kernel/time.ts';
import type { Pool, SiteReport } from '../../../protocols/learning/training/site-figures.ts';
import type { SiteRequest } from '../../../protocols/learning/training/site-messages.ts';

/** The reports that a member's sites have sent for its newest request, which is stored as `errand`. */
export type SiteSurvey = {
  readonly errand: SiteRequest;
  readonly announcedUs: Micros;
  readonly reports: { readonly [site: NodeId]: SiteReport };
};

/** The pooled reports of one member's sites, as that member offers them to the leader. */
export type OfferedPool = SiteRequest & {
  readonly term: number;
  readonly version: number;
  readonly complete: boolean;
  readonly pool: Pool;
};

export interface SiteContext {
  readonly survey?: SiteSurvey;
  /** Only with `privacy`: the privacy spent by all updates that this member has seen, including late ones. */
  readonly spending?: PrivacySpending;

  // As the leader.
  readonly pools?: { readonly [member: NodeId]: OfferedPool };
  /** Whether the leader has stopped waiting for sites to receive the last model. */
  readonly isDelivered?: boolean;
  /** When workers first and last said that they compute on the model of this round. */
  readonly computing?: { readonly round: number; readonly firstUs: Micros; readonly latestUs: Micros };
}
