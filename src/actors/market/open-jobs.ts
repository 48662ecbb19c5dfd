/** Follows the ledger's events, so that a report can say what each open job waits for. */
import type { ValueMap } from '../../kernel/codec.ts';
import { isFirstReport } from '../../protocols/market/economy/profits.ts';

/** By a job's state, or by the event that has followed within that state. */
const waits: Readonly<Record<string, string>> = {
  draft: 'draft: waits for its sponsor to fund it',
  funded: 'funded: waits for a free worker whose price, speed and stake fit',
  'lease-offered': 'funded: waits for a worker to answer an offer',
  assigned: 'assigned: waits for the worker to commit',
  committed: 'committed: waits for the beacon',
  'challenge-drawn': 'committed: waits for the worker to reveal',
  trial: 'committed: waits for the findings of its auditors, and then for the worker to reveal',
  revealed: 'revealed: waits for the review',
  disputed: 'disputed: waits for a move',
  resolved: 'resolved: waits for the rest of the review',
};

export const openJobKinds: ReadonlySet<string> = new Set([
  'market-opened',
  'member-joined',
  'member-moved',
  'job-moved',
  'lease-offered',
  'challenge-drawn',
  'checkpoints-shown',
  'job-closed',
]);

export class OpenJobs {
  readonly #booked = {};
  readonly #stages = new Map<string, string>();
  readonly #members = new Map<string, { readonly role: string; readonly isActive: boolean }>();
  #panel = 0;

  /** `kind` is one of `openJobKinds`. */
  take(kind: string, data: ValueMap): void {
    if (!isFirstReport(this.#booked, data)) return;
    const job = String(data['job']);
    const account = String(data['account']);
    if (kind === 'market-opened') this.#panel = Number(data['panel']);
    else if (kind === 'member-joined') this.#members.set(account, { role: String(data['role']), isActive: true });
    else if (kind === 'member-moved') {
      this.#members.set(account, { role: this.#members.get(account)?.role ?? '', isActive: data['to'] === 'active' });
    } else if (kind === 'job-closed') this.#stages.delete(job);
    else if (kind === 'checkpoints-shown') this.#stages.set(job, 'trial');
    else if (this.#stages.get(job) === 'trial' && data['to'] === 'committed') return;
    else if (data['from'] === null || this.#stages.has(job)) {
      this.#stages.set(job, kind === 'job-moved' ? String(data['to']) : kind);
    }
  }

  /** For each open job, the reason why it has not ended. */
  reasons(): string[] {
    const active = (role: string): number =>
      [...this.#members.values()].filter((one) => one.isActive && one.role === role).length;
    const lack =
      active('auditor') < this.#panel
        ? `funded: waits for ${this.#panel} active auditors, and has ${active('auditor')}`
        : active('worker') === 0
          ? 'funded: waits for a worker, and none is active'
          : undefined;
    return Array.from(
      this.#stages.values(),
      (stage) => (stage === 'funded' ? lack : undefined) ?? waits[stage] ?? stage,
    );
  }
}
