/** SwiftShader, the software device of Debian's chromium-common, for tests of WebGPU. */
import { existsSync } from 'node:fs';

const driver = '/usr/lib/chromium/vk_swiftshader_icd.json';

export const hasSwiftShader = existsSync(driver);
/** The ending of a suite's title. */
export const withoutSwiftShader = hasSwiftShader ? '' : ` (skipped: there is no ${driver}, which Debian's chromium-common installs)`;

/** Makes it the only Vulkan driver of a process. Older loaders know only the second variable. */
export const swiftShaderVariables = { VK_DRIVER_FILES: driver, VK_ICD_FILENAMES: driver };
