import { rmSync } from 'node:fs';
import { TestEnvironment } from 'jest-environment-node';
import { avoidFastApiCalls } from '../../../src/system/v8Flags';

/**
 * jest's own environment, without what a terminal adds to it. There, or where its user wants colours, jest gives its
 * workers FORCE_COLOR, and the processes that tests start and read would inherit it and print coloured values.
 * It also removes the folders of `temporaryFolder`, and gives `share.ts` the share that runs.
 */
export default class PlainEnvironment extends TestEnvironment {
  private readonly folders: string[] = [];
  private foldersOfFile = 0;
  private runningTests = 0;

  constructor(...given: ConstructorParameters<typeof TestEnvironment>) {
    // This process's own, of which tests get a copy, and child processes without an environment of their own get this.
    for (const name of ['FORCE_COLOR', 'NO_COLOR']) Reflect.deleteProperty(process.env, name);
    super(...given);
    // Tests run a node's code in this process.
    avoidFastApiCalls();
    this.global['temporaryFolders'] = this.folders;
    this.global['shareOfRun'] = given[0].globalConfig.shard ?? { shardIndex: 1, shardCount: 1 };
  }

  handleTestEvent({ name }: { name: string }): void {
    if (name === 'test_started' && this.runningTests++ === 0) this.foldersOfFile = this.folders.length;
    if (name === 'test_done' && --this.runningTests === 0) this.removeFoldersFrom(this.foldersOfFile);
    if (name === 'teardown') this.removeFoldersFrom(0);
  }

  private removeFoldersFrom(first: number): void {
    for (const folder of this.folders.splice(first)) rmSync(folder, { recursive: true, force: true });
  }
}
