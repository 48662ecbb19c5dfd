/**
 * A run's chain as it stands after the last observation, and the table cells by which all pages of the explorer name
 * the chain's parts.
 */
import type { ViewCell, ViewObservation } from '../../../authoring/actors/system-view.ts';
import { readIntegerField, readTextField } from '../../../authoring/actors/view-fields.ts';
import type { Value } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { isUnsigned, toBigInt } from '../../../kernel/numbers/integers.ts';
import { groupDigits, printable, truncated } from '../../../kernel/text/plain-words.ts';
import { BlockTree, viewName, viewPage } from './block-tree.ts';
import type { History, Moment } from './history.ts';

export interface Chain {
  readonly history: History;
  readonly tree: BlockTree;
  /** The ledger's events, in the order in which they happened. */
  readonly events: readonly ViewObservation[];
  /** The names of accounts: that of the genesis, or else the node that an account registered. */
  readonly names: ReadonlyMap<string, string>;
}

export function chainOf(history: History): Chain {
  const events = [...history.events.values()].toSorted(
    ({ data: a }, { data: b }) =>
      readIntegerField(a, 'height') - readIntegerField(b, 'height') ||
      readIntegerField(a, 'index') - readIntegerField(b, 'index'),
  );
  const named = (kind: string, field: string) =>
    events
      .filter((event) => event.kind === kind)
      .map(({ data }) => [readTextField(data, 'account'), readTextField(data, field)] as const);
  const names = new Map([...named('validator-registered', 'node'), ...named('genesis-account', 'name')]);
  return { history, tree: new BlockTree(history), events, names };
}

const shortLength = 8;
const wordsLengthMax = 400;

export const digestCell = (digest: string): ViewCell => ({ text: digest.slice(0, shortLength), full: digest });
export const momentCell = (moment: Moment | undefined): ViewCell =>
  moment === undefined ? '' : { at: moment.at, sequence: moment.sequence };
export const viewCell = (view: { readonly epoch: number; readonly view: number }): ViewCell => ({
  text: viewName(view),
  page: viewPage(view),
});

export const nodeCell = ({ history }: Chain, node: NodeId): ViewCell =>
  history.byzantine.has(node) ? { text: `${node} (Byzantine)`, tone: 'bad' } : node;

export const accountCell = ({ names }: Pick<Chain, 'names'>, account: string): ViewCell =>
  account === ''
    ? ''
    : { text: names.get(account) ?? account.slice(0, shortLength), full: account, page: `account/${account}` };

export function heightCell({ tree }: Chain, height: number): ViewCell {
  const final = tree.finalsByHeight.get(height)?.[0];
  return final === undefined
    ? height === 0
      ? 'genesis'
      : `block ${height}`
    : { text: `block ${height}`, page: viewPage(final) };
}

export function amountCell(amount: Value | undefined): ViewCell {
  if (!isUnsigned(amount)) return '';
  return typeof amount === 'number' ? amount : groupDigits(String(toBigInt(amount)));
}

function wordsOf(chain: Chain, value: Value): string {
  if (typeof value === 'string') {
    return chain.names.get(value) ?? value.replaceAll(/([0-9a-f]{8})[0-9a-f]{56,}/gu, '$1');
  }
  if (value instanceof Uint8Array) return String(amountCell(value)) || `${value.length} bytes`;
  if (typeof value !== 'object' || value === null) return String(value);
  if (Array.isArray(value)) return `[${value.map((item: Value) => wordsOf(chain, item)).join(', ')}]`;
  return `{${Object.entries(value)
    .map(([field, item]) => `${field} ${wordsOf(chain, item)}`)
    .join(', ')}}`;
}

/** Any value in one line, with the names of accounts and short digests. */
export function valueText(chain: Chain, value: Value): string {
  const words = printable(wordsOf(chain, value)).replace(/^\{(.*)\}$/u, '$1');
  return words.length > wordsLengthMax ? `${truncated(words, wordsLengthMax)}…` : words;
}
