/** The fault `restore` on the folders of live nodes, with the code of `orrery backup` and `orrery restore`. */
import { join } from 'node:path';
import {
  chooseRecoveryRule,
  computeRestoredStorage,
  describeRestore,
  type RestoreReport,
} from '../../../faults/backups.ts';
import type { RestoreFault } from '../../../faults/faults.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { RecoveryRule } from '../../../kernel/storage/recovery.ts';
import { copyStorage, replaceStorage, type StorageCopy } from '../../../live/node/storage/node-copy.ts';

export class NodeBackups {
  readonly #folder: string;
  readonly #ruleOf: (node: NodeId, version?: string) => RecoveryRule | undefined;
  readonly #taken = new Map<string, StorageCopy & { readonly rule: RecoveryRule }>();

  /** `folder` is the parent of the nodes' folders. */
  constructor(folder: string, ruleOf: (node: NodeId, version?: string) => RecoveryRule | undefined) {
    this.#folder = folder;
    this.#ruleOf = ruleOf;
  }

  take(node: NodeId, fault: string, restore: RestoreFault, version?: string): void {
    const rule = chooseRecoveryRule(this.#ruleOf(node, version), restore);
    if (rule !== undefined) this.#taken.set(`${node} ${fault}`, { ...copyStorage(join(this.#folder, node)), rule });
  }

  has(node: NodeId, fault: string): boolean {
    return this.#taken.has(`${node} ${fault}`);
  }

  /** The node must be down. Its journals stay, because the judge needs them. */
  async restore(node: NodeId, fault: string, restore: RestoreFault, atUs: number): Promise<RestoreReport> {
    const { rule, blobs, stored: backup } = this.#taken.get(`${node} ${fault}`)!;
    this.#taken.delete(`${node} ${fault}`);
    const folder = join(this.#folder, node);
    const lost = Object.keys(copyStorage(folder).stored.records);
    const stored = computeRestoredStorage(rule, backup, restore, atUs);
    await replaceStorage(folder, { stored, blobs });
    return describeRestore(lost, stored, restore);
  }
}
