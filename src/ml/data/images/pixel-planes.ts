/** Converts decoded pixels to channel planes of a given size, in arithmetic that is the same on every engine. */
import type { ImageSize } from '../own-options.ts';

export interface DecodedImage extends ImageSize {
  /** Red, green, blue and alpha of each pixel, row by row. */
  readonly data: Uint8ClampedArray;
}

/** One plane for an image without colour, else three. Transparent pixels get a white background. */
export function planesOf({ data, height, width }: DecodedImage, size: ImageSize): Uint8Array {
  let isGrey = true;
  for (let at = 0; at < data.length && isGrey; at += 4) {
    isGrey = data[at + 3] === 0 || (data[at] === data[at + 1] && data[at] === data[at + 2]);
  }
  const [channels, area] = [isGrey ? 1 : 3, size.height * size.width];
  const planes = new Uint8Array(channels * area);
  const plane = new Uint8Array(height * width);
  for (let channel = 0; channel < channels; channel += 1) {
    for (let pixel = 0; pixel < plane.length; pixel += 1) {
      const [value, alpha] = [data[4 * pixel + channel]!, data[4 * pixel + 3]!];
      plane[pixel] = alpha === 255 ? value : 255 - Math.round(((255 - value) * alpha) / 255);
    }
    const fits = height === size.height && width === size.width;
    planes.set(fits ? plane : scaledAndTransposed(scaledAndTransposed(plane, width, size.width), height, size.height), channel * area);
  }
  return planes;
}

/**
 * Scales rows of `from` pixels to `to` pixels and writes them as columns, so that a second call scales the other side. The filter is
 * a triangle that widens with the reduction: Pillow's BILINEAR, which torchvision's Resize uses.
 */
function scaledAndTransposed(plane: Uint8Array, from: number, to: number): Uint8Array {
  const rows = plane.length / from;
  const scaled = new Uint8Array(rows * to);
  const reach = Math.max(1, from / to);
  const weights = new Float64Array(Math.ceil(2 * reach) + 1);
  for (let column = 0; column < to; column += 1) {
    const centre = ((column + 0.5) * from) / to;
    const first = Math.max(0, Math.round(centre - reach));
    const count = Math.min(from, Math.round(centre + reach)) - first;
    let total = 0;
    for (let at = 0; at < count; at += 1) total += weights[at] = Math.max(0, 1 - Math.abs(first + at + 0.5 - centre) / reach);
    for (let row = 0; row < rows; row += 1) {
      let sum = 0;
      for (let at = 0; at < count; at += 1) sum += weights[at]! * plane[row * from + first + at]!;
      scaled[column * rows + row] = Math.round(sum / total);
    }
  }
  return scaled;
}

/** Writes the planes of an image as this many channels. Grey is the luma of ITU-R BT.601. */
export function writeChannels(planes: Uint8Array, area: number, channels: number, into: Float64Array): void {
  if (planes.length <= channels * area) {
    for (let at = 0; at < channels * area; at += planes.length) into.set(planes, at);
    return;
  }
  for (let at = 0; at < area; at += 1) {
    into[at] = Math.round((299 * planes[at]! + 587 * planes[area + at]! + 114 * planes[2 * area + at]!) / 1000);
  }
}
