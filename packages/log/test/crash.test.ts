import { sampleSize } from "@dister/testing/internal";
import { crashSuite } from "./crash-suite.ts";

crashSuite({ images: 16, recoveryImages: 1, processImages: 4, followingImages: 3 }, sampleSize(4_000), ["batches"]);
