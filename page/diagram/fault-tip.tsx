/** The tooltip of the fault under the pointer. */
import type { ReadonlySignal } from '@preact/signals';
import type { JSX } from 'preact';
import { counted } from '../../src/kernel/text/plain-words.ts';
import { xOf, type Scene } from './scene.ts';
import { durationWords, momentWords } from './time-scale.ts';

const tipWidth = 250;
const tipGap = 24;

export function FaultTip({ scene }: { readonly scene: ReadonlySignal<Scene> }): JSX.Element | null {
  const { hoveredFault, frame } = scene.value;
  if (hoveredFault === undefined) return null;
  const { id, words, beginUs, endUs, hits } = hoveredFault;
  const x = Math.max(frame.left, xOf(scene.value, beginUs));
  const side =
    x > tipWidth + tipGap + frame.left ? { right: `${frame.width - x + tipGap}px` } : { left: `${x + tipGap}px` };
  return (
    <div class="tip" role="tooltip" style={{ ...side, top: `${frame.top + 4}px` }}>
      <b>{words}</b>
      <span>
        at {momentWords(beginUs)}
        {endUs > beginUs ? ` for ${durationWords(endUs - beginUs)}` : ''}
      </span>
      <span>
        {id}, {counted(hits, 'hit')}
      </span>
    </div>
  );
}
