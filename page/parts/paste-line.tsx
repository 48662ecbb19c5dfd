/** A command line with a button that copies it. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

export function PasteLine({ text }: { readonly text: string }): JSX.Element {
  const [isCopied, setCopied] = useState(false);
  const copy = async (): Promise<void> => {
    await navigator.clipboard.writeText(text);
    setCopied(true);
    setTimeout(() => setCopied(false), 1_500);
  };
  return (
    <div class="paste">
      <code>{text}</code>
      <button type="button" onClick={() => void copy()}>
        {isCopied ? 'copied' : 'copy'}
      </button>
    </div>
  );
}
