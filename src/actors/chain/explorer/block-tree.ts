/** The fate of each block of a run, and the tree of all of them: one column for each view. */
import type { ViewBox, ViewGraph, ViewTone } from '../../../authoring/actors/system-view.ts';
import { readIntegerField } from '../../../authoring/actors/view-fields.ts';
import { viewKey, type FinalBlock, type History, type SeenBlock, type SeenView } from './history.ts';

/**
 * A block is `repeated` where a later view proposes the last block of an epoch again. `conflict` is a broken promise.
 */
export type Fate = 'final' | 'conflict' | 'repeated' | 'notarized' | 'abandoned' | 'proposed';

export const fateTones: Readonly<Record<Fate, ViewTone>> = {
  final: 'good',
  conflict: 'bad',
  repeated: 'good',
  notarized: 'alert',
  abandoned: 'bad',
  proposed: 'quiet',
};

export const viewPage = ({ epoch, view }: { readonly epoch: number; readonly view: number }): string =>
  `view/${viewKey(epoch, view)}`;
export const viewName = ({ epoch, view }: { readonly epoch: number; readonly view: number }): string =>
  `${epoch}.${view}`;
export const isNullified = ({ certificates }: SeenView): boolean => certificates.some(({ vote }) => vote === 'nullify');

const isCertified = ({ certificates }: SeenView, { digest }: SeenBlock): boolean =>
  certificates.some((one) => one.vote !== 'nullify' && one.digest === digest);

const inOrder = (a: Pick<SeenView, 'epoch' | 'view'>, b: Pick<SeenView, 'epoch' | 'view'>): number =>
  a.epoch - b.epoch || a.view - b.view;

const chainRow = 0;
const nullifiedRow = 1;
const forkRows = [2, 3, 4, 5, 6, 7];

export class BlockTree {
  readonly views: readonly SeenView[];
  /** In the order of heights. */
  readonly finalsByHeight: ReadonlyMap<number, readonly FinalBlock[]>;
  readonly newest: FinalBlock | undefined;
  readonly #history: History;
  readonly #columns: ViewGraph['columns'];

  constructor(history: History) {
    this.#history = history;
    this.views = [...history.views.values()].toSorted(inOrder);
    const finals = [...history.finals.values()].toSorted((a, b) => a.height - b.height);
    this.finalsByHeight = Map.groupBy(finals, ({ height }) => height);
    this.newest = finals.at(-1);
    this.#columns = this.#laidOut();
  }

  fateOf(view: SeenView, block: SeenBlock): Fate {
    const final = this.#history.finals.get(block.digest);
    if (final !== undefined && inOrder(final, view) === 0) {
      return this.finalsByHeight.get(final.height)!.length > 1 ? 'conflict' : 'final';
    }
    if (final !== undefined && inOrder(final, view) < 0) return 'repeated';
    if (!isCertified(view, block)) return 'proposed';
    const { newest } = this;
    return newest !== undefined && (inOrder(view, newest) <= 0 || this.#history.epochs.has(view.epoch + 1))
      ? 'abandoned'
      : 'notarized';
  }

  heightOf({ digest, proposal }: SeenBlock): number | undefined {
    return this.#history.finals.get(digest)?.height ?? (proposal && readIntegerField(proposal.data, 'height'));
  }

  graphAround(view: SeenView | undefined): ViewGraph {
    return {
      title: 'Blocks by epoch and view',
      columns: this.#columns,
      focus: view === undefined ? 0 : this.views.indexOf(view),
    };
  }

  /** A block takes a row that is free from its parent's column on, so that its line passes behind no other block. */
  #laidOut(): ViewGraph['columns'] {
    const extended = new Map<string, readonly [number, number]>();
    const takenUpTo = new Map<number, number>();
    return this.views.map((view, column) => {
      const page = viewPage(view);
      const boxes: ViewBox[] = isNullified(view)
        ? [{ row: nullifiedRow, lines: ['nullified'], tone: 'alert', page }]
        : [];
      const blocks = [...view.blocks.values()].map((block) => ({ block, fate: this.fateOf(view, block) }));
      for (const { block, fate } of blocks.toSorted(
        (a, b) => Number(a.fate === 'proposed') - Number(b.fate === 'proposed'),
      )) {
        const parent = extended.get(viewKey(view.epoch, block.parent));
        const rows = (fate === 'abandoned' || fate === 'proposed' ? forkRows : [chainRow, ...forkRows]).filter(
          (row) => takenUpTo.get(row) !== column,
        );
        const row = rows.find((one) => (takenUpTo.get(one) ?? -1) <= (parent?.[0] ?? column)) ?? rows[0];
        if (row === undefined) break;
        takenUpTo.set(row, column);
        if (fate !== 'proposed') extended.set(viewKey(view.epoch, view.view), [column, row]);
        if (fate === 'final' || fate === 'repeated') extended.set(viewKey(view.epoch + 1, 0), [column, row]);
        const height = this.heightOf(block);
        const name = height === undefined ? block.digest.slice(0, 8) : `block ${height}`;
        boxes.push({
          row,
          lines: [name, fate],
          tone: fateTones[fate],
          page,
          ...(parent === undefined ? {} : { parent }),
        });
      }
      return { label: `view ${viewName(view)}`, boxes };
    });
  }
}
