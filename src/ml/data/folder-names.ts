/**
 * How a section asks for a packed folder among its data files. The name says which folder is meant and how it is read:
 * `pets.orrery-images-32x32`.
 */
import type { ImageSize, OwnFormat } from './own-options.ts';

export interface FolderRequest {
  readonly path: string;
  readonly format: OwnFormat;
  /** The size that images are scaled to; undefined where the images decide. */
  readonly size: ImageSize | undefined;
  /** Set where the path is that of one site, or of a folder of sites. Each site is then a packed folder itself. */
  readonly holds?: 'site' | 'sites';
}

export function packedFolderName({ path, format, size, holds }: FolderRequest): string {
  if (holds !== undefined) return `${packedFolderName({ path, format, size })}-${holds}`;
  return `${path}.orrery-${format}${size === undefined ? '' : `-${size.height}x${size.width}`}`;
}

/** Parses a name made by `packedFolderName`; undefined for an ordinary file name. */
export function folderRequestOf(name: string): FolderRequest | undefined {
  const match =
    /^(.+)\.orrery-(csv|parquet|numpy|safetensors|images|jsonl)(?:-([1-9]\d{0,3})x([1-9]\d{0,3}))?(?:-(sites?))?$/u.exec(
      name,
    );
  if (match === null) return undefined;
  const size = match[3] === undefined ? undefined : { height: Number(match[3]), width: Number(match[4]) };
  const holds = match[5] as FolderRequest['holds'];
  return { path: match[1]!, format: match[2] as OwnFormat, size, ...(holds && { holds }) };
}
