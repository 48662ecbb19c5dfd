/** Keeps a canvas up to date: painted once a frame, however much changed, and not at all while nothing does. */
import { effect } from '@preact/signals';

interface Painting {
  /** Receives the size of the canvas in CSS pixels. */
  readonly resize: (width: number, height: number) => void;
  /** Reads the signals that the picture depends on. */
  readonly watch: () => void;
  readonly paint: () => void;
}

/** Paints until the returned function is called. */
export function keepPainted(canvas: HTMLCanvasElement, { resize, watch, paint }: Painting): () => void {
  let asked = 0;
  const sizes = new ResizeObserver(([entry]) => {
    const { width, height } = entry!.contentRect;
    if (width > 0 && height > 0) resize(width, height);
  });
  sizes.observe(canvas);
  const stop = effect(() => {
    watch();
    if (asked !== 0) return;
    asked = requestAnimationFrame(() => {
      asked = 0;
      paint();
    });
  });
  return () => {
    stop();
    sizes.disconnect();
    cancelAnimationFrame(asked);
  };
}
