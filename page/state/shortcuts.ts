/** The table of keyboard shortcuts, which also generates the help. */
import { signal } from '@preact/signals';
import type { Explorer } from './explorer.ts';

/** Actions of shortcuts besides navigation, such as opening dialogs. */
export interface PageActions {
  branch(): void;
  help(): void;
  runs(): void;
  toCause(): void;
}

interface Shortcut {
  /** As `KeyboardEvent.key` says, in lower case; `shift+` in front where Shift is held. */
  readonly keys: readonly string[];
  /** As the help shows them. */
  readonly shown: readonly string[];
  readonly words: string;
  readonly press: (explorer: Explorer, actions: PageActions) => void;
}

export const shortcuts: readonly Shortcut[] = [
  { keys: ['arrowright'], shown: ['→'], words: 'next event', press: (explorer) => explorer.step(1) },
  { keys: ['arrowleft'], shown: ['←'], words: 'previous event', press: (explorer) => explorer.step(-1) },
  {
    keys: ['shift+arrowright'],
    shown: ['Shift →'],
    words: 'next event of the same node',
    press: (explorer) => explorer.step(1, true),
  },
  {
    keys: ['shift+arrowleft'],
    shown: ['Shift ←'],
    words: 'previous event of the same node',
    press: (explorer) => explorer.step(-1, true),
  },
  { keys: ['n'], shown: ['N'], words: 'next finding', press: (explorer) => explorer.toFinding(1) },
  { keys: ['shift+n'], shown: ['Shift N'], words: 'previous finding', press: (explorer) => explorer.toFinding(-1) },
  { keys: ['c'], shown: ['C'], words: 'go to the cause of the event', press: (_, actions) => actions.toCause() },
  { keys: ['b'], shown: ['B'], words: 'branch from this event', press: (_, actions) => actions.branch() },
  {
    keys: ['+', '=', 'w', 'arrowup'],
    shown: ['+', 'W', '↑'],
    words: 'zoom in',
    press: (explorer) => explorer.zoom(1 / 1.6),
  },
  { keys: ['-', 's', 'arrowdown'], shown: ['−', 'S', '↓'], words: 'zoom out', press: (explorer) => explorer.zoom(1.6) },
  { keys: ['d'], shown: ['D'], words: 'later', press: (explorer) => explorer.pan(0.25) },
  { keys: ['a'], shown: ['A'], words: 'earlier', press: (explorer) => explorer.pan(-0.25) },
  { keys: ['0'], shown: ['0'], words: 'the whole run', press: (explorer) => explorer.fit() },
  {
    keys: ['/'],
    shown: ['/'],
    words: 'filter',
    press: () => document.querySelector<HTMLInputElement>('#filter-text')?.focus(),
  },
  { keys: ['r'], shown: ['R'], words: 'start or open a run', press: (_, actions) => actions.runs() },
  {
    keys: ['escape'],
    shown: ['Esc'],
    words: 'clear the selection',
    press: (explorer) => void (explorer.selected.value = undefined),
  },
  { keys: ['?', 'shift+?'], shown: ['?'], words: 'this help', press: (_, actions) => actions.help() },
];

const storedAs = 'orrery-letters';

/** Whether keys that are a single character do anything. */
export const areLettersOn = signal(localStorage.getItem(storedAs) !== 'off');

export function enableLetters(areOn: boolean): void {
  areLettersOn.value = areOn;
  localStorage.setItem(storedAs, areOn ? 'on' : 'off');
}

/** Handles a key, unless a field has focus or a dialog is open. */
export function pressKey(event: KeyboardEvent, explorer: Explorer, actions: PageActions): void {
  const isTyping = event.target instanceof Element && event.target.closest('input, select, textarea') !== null;
  if (event.ctrlKey || event.metaKey || event.altKey || event.defaultPrevented || isTyping) return;
  if (document.querySelector('dialog[open]') !== null) return;
  if (event.key.length === 1 && !areLettersOn.value && event.key !== '?') return;
  const key = `${event.shiftKey ? 'shift+' : ''}${event.key.toLowerCase()}`;
  // Which characters need Shift differs between keyboards.
  const found =
    shortcuts.find(({ keys }) => keys.includes(key)) ?? shortcuts.find(({ keys }) => keys.includes(event.key));
  if (found === undefined) return;
  event.preventDefault();
  found.press(explorer, actions);
}
