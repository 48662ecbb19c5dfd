/**
 * SwiftShader, the software device of Debian's chromium-common, for tests of WebGPU. ORRERY_SWIFTSHADER names another
 * folder.
 */
import { existsSync } from 'node:fs';
import { constants } from 'node:os';
import { delimiter, join } from 'node:path';
import { onTestFinished, vi } from 'vitest';
import { gpuOfNode } from '../../../src/apps/learning/webgpu/node-gpu.ts';

const folder = process.env['ORRERY_SWIFTSHADER'] ?? '/usr/lib/chromium';
const driver = join(folder, 'vk_swiftshader_icd.json');

export const hasSwiftShader = existsSync(driver);

/** Chromium offers its software device to pages only with these flags. */
export const swiftShaderFlags = ['--enable-unsafe-webgpu', '--use-webgpu-adapter=swiftshader'];

/** Makes a driver the only one of Vulkan. Older loaders know only the second variable. */
export const vulkanDriver = (file: string): Record<string, string> => ({
  VK_DRIVER_FILES: file,
  VK_ICD_FILENAMES: file,
});

/** Until the end of the test, the processes that it starts use SwiftShader and get `more` variables. */
export function useSwiftShader(more: Readonly<Record<string, string>> = {}): void {
  // The folder has Vulkan's loader too.
  const libraries = [process.env['LD_LIBRARY_PATH'], folder].filter(Boolean).join(delimiter);
  for (const [name, value] of Object.entries({ ...vulkanDriver(driver), LD_LIBRARY_PATH: libraries, ...more })) {
    vi.stubEnv(name, value);
  }
  onTestFinished(() => void vi.unstubAllEnvs());
}

/** RTLD_NODELETE of Linux, which Node does not name. */
const staysLoaded = 0x1000;

/** WebGPU of this process, on SwiftShader. */
export function swiftShaderGpu(): GPU {
  Object.assign(process.env, vulkanDriver(driver));
  try {
    // A process reads LD_LIBRARY_PATH only at its start, but Dawn also finds a loader that is loaded already.
    process.dlopen({ exports: {} }, join(folder, 'libvulkan.so.1'), constants.dlopen.RTLD_NOW | staysLoaded);
  } catch {
    // Node refuses it as an addon after it has loaded it.
  }
  return gpuOfNode();
}
