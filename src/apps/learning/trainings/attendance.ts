/** Which nodes are ready for a training, and which have declined it. A node tells its reason only to the registrar. */
import { join } from 'node:path';
import * as Schema from 'effect/Schema';
import { compareNodeIds, type NodeId } from '../../../kernel/ids.ts';
import { abridged, printable } from '../../../kernel/plain-words.ts';
import { NodeRefused } from '../../../live/service/node-refused.ts';
import { replaceFile } from '../../../platform/whole-file.ts';
import type { ListedTraining } from '../../../protocols/learning/training-operations.ts';
import { readJson, reasonLengthMax } from './training-list.ts';

/** A node has loaded a training, or gives its reason for declining it. */
export const Report = Schema.Struct({ number: Schema.Int, reason: Schema.NullOr(Schema.String) });
export type Report = typeof Report.Type;

const Declines = Schema.Struct({
  format: Schema.Literal(1),
  declines: Schema.Array(Schema.Struct({ number: Schema.Int, node: Schema.String, reason: Schema.String })),
});

/** The oldest are forgotten. */
const declinesMax = 2_000;

export class Attendance {
  readonly #path: string;
  readonly #reports = new Map<NodeId, Report>();
  readonly #heardAtMs = new Map<NodeId, number>();
  readonly #waiting = new Map<NodeId, string>();
  readonly #openedAtMs = performance.now();
  #declines: typeof Declines.Type.declines;

  /** Throws `NodeRefused`. */
  constructor(folder: string) {
    this.#path = join(folder, 'trainings', 'declines.json');
    const stored = readJson(this.#path);
    if (stored !== undefined && !Schema.is(Declines)(stored)) {
      const advice = 'move it away; it only says why nodes declined trainings';
      throw new NodeRefused(`${this.#path} is damaged, or of a later Orrery: ${advice}`);
    }
    this.#declines = stored?.declines ?? [];
  }

  hear(node: NodeId, waiting: string | null = null): void {
    this.#heardAtMs.set(node, performance.now());
    if (waiting === null) this.#waiting.delete(node);
    else this.#waiting.set(node, printable(abridged(waiting, reasonLengthMax)));
  }

  /** For whom a node's actor waited when the node was last heard. */
  waitOf(node: NodeId): string | undefined {
    return this.#waiting.get(node);
  }

  silenceMs(node: NodeId): number {
    return performance.now() - (this.#heardAtMs.get(node) ?? this.#openedAtMs);
  }

  /** The latest since this process began. */
  reportOf(node: NodeId): Report | undefined {
    return this.#reports.get(node);
  }

  /** Throws `FolderRefused`. */
  note(node: NodeId, { number, reason: given }: Report): void {
    const reason = given === null ? null : printable(abridged(given, reasonLengthMax));
    const earlier = this.#declines.find((decline) => decline.node === node && decline.number === number);
    if ((earlier?.reason ?? null) !== reason) {
      const others = this.#declines.filter((decline) => decline !== earlier);
      const declines = (reason === null ? others : [...others, { number, node, reason }]).slice(-declinesMax);
      replaceFile(this.#path, `${JSON.stringify({ format: 1, declines })}\n`, { flush: true });
      this.#declines = declines;
    }
    this.#reports.set(node, { number, reason });
  }

  declinesOf(number: number): ListedTraining['declined'] {
    return this.#declines
      .filter((decline) => decline.number === number)
      .map(({ node, reason }) => ({ node, reason }))
      .sort((a, b) => compareNodeIds(a.node, b.node));
  }
}
