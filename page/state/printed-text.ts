/**
 * Prepares all text on the page: replaces control and bidirectional characters (kernel/text/plain-words), and xstate's
 * ids of timers.
 */
import { options, type ComponentChildren } from 'preact';
import { withTimerNames } from '../../src/kernel/node/timer-names.ts';
import { printableLines } from '../../src/kernel/text/plain-words.ts';

/** Installs a hook that prepares the text of every element. The values of input fields are unchanged. */
export function installTextHook(): void {
  const next = options.vnode;
  options.vnode = (node) => {
    const props = node.props as { children?: ComponentChildren };
    if (typeof node.type === 'string' && props.children !== undefined) props.children = printed(props.children);
    next?.(node);
  };
}

function printed(children: ComponentChildren): ComponentChildren {
  if (typeof children === 'string') return printableLines(withTimerNames(children));
  return Array.isArray(children) ? children.map(printed) : children;
}
