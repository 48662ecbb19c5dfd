/** SwiftShader, the software device of Debian's chromium-common, for tests of WebGPU. ORRERY_SWIFTSHADER names another folder. */
import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';

const folder = process.env['ORRERY_SWIFTSHADER'] ?? '/usr/lib/chromium';
const driver = join(folder, 'vk_swiftshader_icd.json');

export const hasSwiftShader = existsSync(driver);
/** The ending of a suite's title. */
export const withoutSwiftShader = hasSwiftShader ? '' : ` (skipped: there is no ${driver}, which Debian's chromium-common installs)`;

/** Chromium offers its software device to pages only with these flags. */
export const swiftShaderFlags = ['--enable-unsafe-webgpu', '--use-webgpu-adapter=swiftshader'];

/** Makes a driver the only one of Vulkan. Older loaders know only the second variable. */
export const vulkanDriver = (file: string): Record<string, string> => ({ VK_DRIVER_FILES: file, VK_ICD_FILENAMES: file });

/** The folder has Vulkan's loader too. A process reads the path of libraries only at its start, so vitest.config.ts sets these. */
export const swiftShaderVariables: Record<string, string> = hasSwiftShader
  ? { ...vulkanDriver(driver), LD_LIBRARY_PATH: [process.env['LD_LIBRARY_PATH'], folder].filter(Boolean).join(delimiter) }
  : {};
