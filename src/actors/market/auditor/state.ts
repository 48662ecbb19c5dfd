/** The state of an auditor. */
import type { NodeId } from '../../../kernel/ids.ts';
import type { Beacon } from '../../../protocols/market/entries.ts';
import type { MemberState } from '../party/membership.ts';

export type AuditorState = MemberState & {
  /** The providers with which it colludes. */
  readonly friends: readonly NodeId[];
  /** The auditors of its ring, itself included, and their accounts. */
  readonly ring: readonly NodeId[];
  readonly ringKeys: readonly string[];
  readonly beacon: Beacon | null;
  readonly beaconAt: number;
};
