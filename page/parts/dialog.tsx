/**
 * A native modal dialog, so that Escape closes it and focus is trapped and restored. Focus starts at the title, for
 * screen readers.
 */
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useRef } from 'preact/hooks';

interface DialogProps {
  readonly title: string;
  readonly close: () => void;
  readonly children: ComponentChildren;
}

export function Dialog({ title, close, children }: DialogProps): JSX.Element {
  const element = useRef<HTMLDialogElement>(null);
  const heading = useRef<HTMLHeadingElement>(null);
  useEffect(() => {
    element.current!.showModal();
    heading.current!.focus();
  }, []);
  const onClick = (event: MouseEvent): void => {
    // Only a click on the backdrop targets the dialog element itself.
    if (event.target === element.current) close();
  };
  return (
    <dialog ref={element} aria-label={title} onClose={close} onClick={onClick}>
      <div class="inside">
        <h2 ref={heading} tabIndex={-1}>
          {title}
        </h2>
        {children}
        <button type="button" class="plain close" aria-label="Close" onClick={close}>
          ✕
        </button>
      </div>
    </dialog>
  );
}
