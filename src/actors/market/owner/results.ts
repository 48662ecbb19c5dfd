/** Who gets the files of a round from an owner. */
import type { NodeId } from '../../../kernel/ids.ts';
import type { ResultWanted } from '../../../protocols/market/home/messages.ts';
import type { Own } from '../../chain/client/part.ts';
import type { Step } from '../../chain/client/step.ts';
import { findResult, givingResult } from './runs.ts';
import { mayBegin, postpone, type State } from './state.ts';

/** Gives only the model that the ledger names, and only to the lease's requester. */
export function giveResult(step: Step, own: Own<State>, from: NodeId, { lease: id }: ResultWanted): void {
  const lease = own.state.leases[id]?.entry;
  const run = own.state.runs[id];
  if (lease?.node !== from || run === undefined) return step.reject('notServed', { from });

  const result = findResult(run, (lease.delivered ?? lease.confirmed)?.artifact);
  if (result === undefined || lease.status === 'running' || !mayBegin(step, own, givingResult(id))) return;

  postpone(step, own, givingResult(id));
  const { model, artifact } = result;
  step.send(from, { kind: 'ResultGiven', lease: id, model, artifact, manifests: run.cohort.manifests });
}
