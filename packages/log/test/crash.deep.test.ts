import { crashSuite, WITH_FAULTS } from "./crash-suite.ts";

crashSuite({ images: 1280, recoveryImages: 2, processImages: 24, followingImages: 12 }, 100_000, WITH_FAULTS);
