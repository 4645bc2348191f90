package lockcheck;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiFunction;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.Handle;
import org.objectweb.asm.Label;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;

/** Puts a call of Hook.at before each line of a class, and adds a message "line" for each to a list. */
public final class Rewriter implements BiFunction<byte[], List<String>, byte[]> {
    @Override
    public byte[] apply(byte[] bytes, List<String> messages) {
        var reader = new ClassReader(bytes);
        var writer = new ClassWriter(reader, 0);
        reader.accept(new OfClass(writer, reader.getClassName(), messages), 0);
        return writer.toByteArray();
    }

    private static final class OfClass extends ClassVisitor {
        private final String type;
        private final List<String> messages;
        private String file;

        OfClass(ClassVisitor next, String type, List<String> messages) {
            super(Opcodes.ASM9, next);
            this.type = type;
            this.messages = messages;
            file = type;
        }

        @Override
        public void visitSource(String source, String debug) {
            if (source != null) file = type.substring(0, type.lastIndexOf('/') + 1) + source.replace(' ', '_');
            super.visitSource(source, debug);
        }

        @Override
        public MethodVisitor visitMethod(int access, String name, String descriptor, String signature, String[] exceptions) {
            MethodVisitor next = super.visitMethod(access, name, descriptor, signature, exceptions);
            // No other thread can use a class during its initializer, and a bridge has no line of its own.
            if (name.equals("<clinit>") || (access & Opcodes.ACC_BRIDGE) != 0) return next;
            String function = type.substring(type.lastIndexOf('/') + 1) + "." + name;
            return new OfMethod(next, file, function, messages);
        }
    }

    private static final class OfMethod extends MethodVisitor {
        private final String file;
        private final String function;
        private final List<String> messages;
        private final Set<Label> handlers = new HashSet<>();

        private String line;
        private String flags = "-";
        private boolean due; // the line has no hook yet
        private boolean catches; // the next instruction begins a handler
        private boolean called; // the last instruction was a call

        OfMethod(MethodVisitor next, String file, String function, List<String> messages) {
            super(Opcodes.ASM9, next);
            this.file = file;
            this.function = function;
            this.messages = messages;
        }

        @Override
        public void visitTryCatchBlock(Label start, Label end, Label handler, String type) {
            if (type != null) handlers.add(handler);
            super.visitTryCatchBlock(start, end, handler, type);
        }

        @Override
        public void visitLabel(Label label) {
            catches = handlers.contains(label);
            super.visitLabel(label);
        }

        @Override
        public void visitLineNumber(int number, Label start) {
            endLine();
            line = file + ":" + number;
            due = true;
            super.visitLineNumber(number, start);
        }

        @Override
        public void visitMaxs(int stack, int locals) {
            endLine();
            super.visitMaxs(stack + 1, locals);
        }

        private void endLine() {
            if (line != null && !due) messages.add("line " + line + " " + flags + " " + function);
            flags = "-";
        }

        // hook comes before each instruction. The hook cannot follow the line number at once, because a stack frame may.
        private void hook() {
            if (catches) flags += "e";
            catches = false;
            called = false;
            if (!due) return;
            due = false;
            super.visitLdcInsn(line);
            super.visitMethodInsn(Opcodes.INVOKESTATIC, "lockcheck/Hook", "at", "(Ljava/lang/String;)V", false);
        }

        private void noteShared() {
            if (!function.endsWith(".<init>")) flags += "s"; // no other thread has a new object
        }

        private static boolean holdsState(String type) {
            if (type.startsWith("java/util/concurrent/")) return !type.endsWith("/TimeUnit") && !type.endsWith("/CompletionStage");
            if (!type.startsWith("java/util/")) return false;
            for (String kind : List.of("Map", "Set", "List", "Queue", "Deque", "Collection", "Iterator")) {
                if (type.endsWith(kind)) return true;
            }
            return false;
        }

        @Override
        public void visitInsn(int opcode) {
            if (opcode == Opcodes.ATHROW && called) flags += "e"; // without a call, it ends a finally
            if (opcode == Opcodes.MONITORENTER) noteShared();
            hook();
            super.visitInsn(opcode);
        }

        @Override
        public void visitFieldInsn(int opcode, String owner, String name, String descriptor) {
            if (opcode == Opcodes.PUTFIELD || opcode == Opcodes.PUTSTATIC) noteShared();
            hook();
            super.visitFieldInsn(opcode, owner, name, descriptor);
        }

        @Override
        public void visitMethodInsn(int opcode, String owner, String name, String descriptor, boolean isInterface) {
            boolean usesObject = opcode != Opcodes.INVOKESTATIC && !name.equals("<init>");
            if (usesObject && holdsState(owner)) noteShared();
            hook();
            called = true;
            super.visitMethodInsn(opcode, owner, name, descriptor, isInterface);
        }

        @Override
        public void visitTypeInsn(int opcode, String type) {
            if (opcode != Opcodes.NEW) hook(); // stack frames name a NEW by its label, so nothing may come between the two
            super.visitTypeInsn(opcode, type);
        }

        @Override
        public void visitVarInsn(int opcode, int index) {
            hook();
            super.visitVarInsn(opcode, index);
        }

        @Override
        public void visitIntInsn(int opcode, int operand) {
            hook();
            super.visitIntInsn(opcode, operand);
        }

        @Override
        public void visitLdcInsn(Object value) {
            hook();
            super.visitLdcInsn(value);
        }

        @Override
        public void visitIincInsn(int index, int increment) {
            hook();
            super.visitIincInsn(index, increment);
        }

        @Override
        public void visitJumpInsn(int opcode, Label label) {
            hook();
            super.visitJumpInsn(opcode, label);
        }

        @Override
        public void visitInvokeDynamicInsn(String name, String descriptor, Handle bootstrap, Object... arguments) {
            hook();
            super.visitInvokeDynamicInsn(name, descriptor, bootstrap, arguments);
        }
    }
}
