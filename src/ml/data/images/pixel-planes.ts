/** Converts decoded pixels to channel planes of a given size, in arithmetic that is the same on every engine. */
import type { ImageSize } from '../own-options.ts';

export interface DecodedImage extends ImageSize {
  /** Red, green, blue and alpha of each pixel, row by row. */
  readonly data: Uint8ClampedArray | Uint16Array;
}

/** Values of 8 or 16 bits. */
type Levels = Uint8Array | Uint16Array;

const levelsLike = (like: ArrayLike<number>, length: number): Levels =>
  like instanceof Uint16Array ? new Uint16Array(length) : new Uint8Array(length);

/** The image as it is shown under an EXIF orientation from 1 to 8. */
export function upright(image: DecodedImage, orientation: number): DecodedImage {
  if (orientation === 1) return image;
  const { data, height, width } = image;
  const isTransposed = orientation >= 5;
  const reversesColumns = [2, 3, 7, 8].includes(orientation);
  const reversesRows = [3, 4, 6, 7].includes(orientation);
  const turned = data.slice();
  for (let row = 0; row < height; row += 1) {
    const y = reversesRows ? height - 1 - row : row;
    for (let column = 0; column < width; column += 1) {
      const x = reversesColumns ? width - 1 - column : column;
      const from = 4 * (row * width + column);
      const to = 4 * (isTransposed ? x * height + y : y * width + x);
      for (let channel = 0; channel < 4; channel += 1) turned[to + channel] = data[from + channel]!;
    }
  }
  return isTransposed ? { data: turned, height: width, width: height } : { data: turned, height, width };
}

/**
 * One plane for an image without colour, else three. Transparent pixels get a white background.
 * A value of 16 bits takes two bytes, the low one first.
 */
export function planesOf({ data, height, width }: DecodedImage, size: ImageSize): Uint8Array {
  let isGrey = true;
  for (let at = 0; at < data.length && isGrey; at += 4) {
    isGrey = data[at + 3] === 0 || (data[at] === data[at + 1] && data[at] === data[at + 2]);
  }
  const channels = isGrey ? 1 : 3;
  const area = size.height * size.width;
  const planes = levelsLike(data, channels * area);
  const plane = levelsLike(data, height * width);
  const white = data instanceof Uint16Array ? 0xffff : 0xff;
  for (let channel = 0; channel < channels; channel += 1) {
    for (let pixel = 0; pixel < plane.length; pixel += 1) {
      const value = data[4 * pixel + channel]!;
      const alpha = data[4 * pixel + 3]!;
      plane[pixel] = alpha === white ? value : white - Math.round(((white - value) * alpha) / white);
    }
    const fits = height === size.height && width === size.width;
    planes.set(
      fits ? plane : scaledAndTransposed(scaledAndTransposed(plane, width, size.width), height, size.height),
      channel * area,
    );
  }
  if (planes instanceof Uint8Array) return planes;
  return new Uint8Array(2 * planes.length).map((_, at) => planes[at >> 1]! >> (8 * (at & 1)));
}

/** The values of planes that are stored with `storedBits`, brought to `bits`. White stays white. */
export function levelsOf(planes: Uint8Array, storedBits: 8 | 16, bits: 8 | 16): Levels {
  if (storedBits === 8) return bits === 8 ? planes : new Uint16Array(planes).map((value) => 257 * value);
  return new Uint16Array(planes.length / 2).map(
    (_, at) => (planes[2 * at]! + 256 * planes[2 * at + 1]!) >> (16 - bits),
  );
}

/**
 * Scales rows of `from` pixels to `to` pixels and writes them as columns, so that a second call scales the other side.
 * The filter is a triangle that widens with the reduction: Pillow's BILINEAR, which torchvision's Resize uses.
 */
function scaledAndTransposed(plane: Levels, from: number, to: number): Levels {
  const rows = plane.length / from;
  const scaled = levelsLike(plane, rows * to);
  const reach = Math.max(1, from / to);
  const weights = new Float64Array(Math.ceil(2 * reach) + 1);
  for (let column = 0; column < to; column += 1) {
    const centre = ((column + 0.5) * from) / to;
    const first = Math.max(0, Math.round(centre - reach));
    const count = Math.min(from, Math.round(centre + reach)) - first;
    let total = 0;
    for (let at = 0; at < count; at += 1) {
      total += weights[at] = Math.max(0, 1 - Math.abs(first + at + 0.5 - centre) / reach);
    }
    for (let row = 0; row < rows; row += 1) {
      let sum = 0;
      for (let at = 0; at < count; at += 1) sum += weights[at]! * plane[row * from + first + at]!;
      scaled[column * rows + row] = Math.round(sum / total);
    }
  }
  return scaled;
}

/** Writes the planes of an image as this many channels. Grey is the luma of ITU-R BT.601. */
export function writeChannels(planes: Levels, area: number, channels: number, into: Float64Array): void {
  if (planes.length <= channels * area) {
    for (let at = 0; at < channels * area; at += planes.length) into.set(planes, at);
    return;
  }
  for (let at = 0; at < area; at += 1) {
    into[at] = Math.round((299 * planes[at]! + 587 * planes[area + at]! + 114 * planes[2 * area + at]!) / 1000);
  }
}
