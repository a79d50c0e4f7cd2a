package io.murmur.codegen;

import java.io.IOException;
import java.io.Writer;
import java.util.List;
import java.util.Set;
import javax.annotation.processing.AbstractProcessor;
import javax.annotation.processing.RoundEnvironment;
import javax.annotation.processing.SupportedAnnotationTypes;
import javax.lang.model.SourceVersion;
import javax.lang.model.element.Element;
import javax.lang.model.element.TypeElement;
import javax.lang.model.type.TypeMirror;

/** Generates a codec for each {@code Wire.Generate} annotation. The Javadoc of {@code Wire} specifies the format. */
@SupportedAnnotationTypes(Declarations.WIRE + ".Generate")
public final class WireProcessor extends AbstractProcessor {
    @Override
    public SourceVersion getSupportedSourceVersion() {
        return SourceVersion.latestSupported();
    }

    @Override
    public boolean process(Set<? extends TypeElement> annotations, RoundEnvironment round) {
        annotations.forEach(
                annotation -> round.getElementsAnnotatedWith(annotation).forEach(this::generate));
        return false;
    }

    private void generate(Element owner) {
        String packageName = processingEnv
                .getElementUtils()
                .getPackageOf(owner)
                .getQualifiedName()
                .toString();
        String name = (String) Declarations.attribute(owner, "Generate", "name").orElseThrow();
        try (Writer file = processingEnv
                .getFiler()
                .createSourceFile(packageName + "." + name, owner)
                .openWriter()) {
            CodecGenerator generator = new CodecGenerator(types(owner, "readers"));
            file.write(generator.generate(packageName, name, types(owner, "messages"), types(owner, "parts")));
        } catch (IOException | IllegalArgumentException e) {
            processingEnv.getMessager().printError("cannot generate " + name + ": " + e.getMessage(), owner);
        }
    }

    private static List<TypeElement> types(Element owner, String attribute) {
        return Declarations.array(owner, "Generate", attribute)
                .map(type -> Declarations.element((TypeMirror) type))
                .toList();
    }
}
