/**
 * Arithmetic of gossip: what was heard, what is new in it, and what another still lacks.
 *
 * A node hears the rumours of one teller in their order. So a number says which ones it has heard, two
 * nodes find in one comparison what each of them lacks, and no rumour can be taken twice.
 */
import { compareNodeIds, type NodeId } from '../../kernel/ids.ts';
import { textBytesPerFrameMax, textsPerFrameMax, type HeardCount } from './messages.ts';

/** The rumours of one teller that a node has heard: number 1 and those after it, without gaps. */
export type Heard = { readonly teller: NodeId; readonly texts: readonly string[] };

/** How many rumours of a teller were heard. */
export function heardOf(heard: readonly Heard[], teller: NodeId): number {
  return heard.find((one) => one.teller === teller)?.texts.length ?? 0;
}

/** What two nodes compare. */
export function countsOf(heard: readonly Heard[]): readonly HeardCount[] {
  return heard.map(({ teller, texts }) => ({ teller, count: texts.length }));
}

/** Appends further rumours of a teller. Tellers stay in id order. */
export function withHeard(heard: readonly Heard[], teller: NodeId, further: readonly string[]): readonly Heard[] {
  const index = heard.findIndex((one) => one.teller === teller);
  if (index >= 0) return heard.with(index, { teller, texts: [...heard[index]!.texts, ...further] });
  return [...heard, { teller, texts: further }].sort((a, b) => compareNodeIds(a.teller, b.teller));
}

/** Whether another has heard rumours that are missing here. */
export function lacksSome(heard: readonly Heard[], theirs: readonly HeardCount[]): boolean {
  return theirs.some(({ teller, count }) => count > heardOf(heard, teller));
}

/** The rumours that the other node lacks, oldest first, up to one frame per teller. */
export function missingThere(
  heard: readonly Heard[],
  theirs: readonly HeardCount[],
): readonly { readonly teller: NodeId; readonly first: number; readonly texts: readonly string[] }[] {
  const missing = [];
  for (const { teller, texts } of heard) {
    const known = theirs.find((one) => one.teller === teller)?.count ?? 0;
    if (known < texts.length) {
      missing.push({ teller, first: known + 1, texts: takeFittingTexts(texts.slice(known, known + textsPerFrameMax)) });
    }
  }
  return missing;
}

/** The longest prefix of `texts` that fits into one frame; at least one text. */
function takeFittingTexts(texts: readonly string[]): readonly string[] {
  let bytes = 0;
  const tooMany = texts.findIndex((text, index) => (bytes += text.length) > textBytesPerFrameMax && index > 0);
  return tooMany < 0 ? texts : texts.slice(0, tooMany);
}
