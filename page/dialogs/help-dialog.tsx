/** Lists keys and gestures, with a switch that disables single-character shortcuts (WCAG 2.2, 2.1.4). */
import type { JSX } from 'preact';
import { Dialog } from '../parts/dialog.tsx';
import { areLettersOn, shortcuts, enableLetters } from '../state/shortcuts.ts';

const gestures = [
  ['wheel, pinch', 'zoom around the pointer'],
  ['drag, Shift and wheel', 'pan'],
  ['wheel over names', 'scroll the nodes'],
] as const;

export function HelpDialog({ close }: { readonly close: () => void }): JSX.Element {
  return (
    <Dialog title="Keys" close={close}>
      <table class="keys">
        <tbody>
          {shortcuts.map(({ shown, words }) => (
            <tr key={words}>
              <td>
                {shown.map((key) => (
                  <kbd key={key}>{key}</kbd>
                ))}
              </td>
              <td>{words}</td>
            </tr>
          ))}
          {gestures.map(([what, words]) => (
            <tr key={what}>
              <td>{what}</td>
              <td>{words}</td>
            </tr>
          ))}
        </tbody>
      </table>
      <label>
        <input
          type="checkbox"
          checked={areLettersOn.value}
          onChange={({ currentTarget }) => enableLetters(currentTarget.checked)}
        />{' '}
        Letters and digits are keys, too
      </label>
    </Dialog>
  );
}
