import { raftInvariants, raftObservations, raftPhrases } from '../../protocols/raft/invariants.ts';
import { raftOptionFields } from '../../protocols/raft/options.ts';
import { seatPoints } from './seat.ts';

/** What a protocol and a role have to declare in order to use `replicaChart`. `replica` declares these by itself. */
export const raftParts = {
  /** For the protocol's `records`. */
  observations: raftObservations,
  /** For the protocol's `invariants`. */
  invariants: raftInvariants,
  /** For the protocol's `phrases`. */
  phrases: raftPhrases,
  /** Fields for the schema of the protocol's section. */
  options: raftOptionFields,
  /** For the role's `buggifyPoints`. */
  buggifyPoints: seatPoints,
} as const;
